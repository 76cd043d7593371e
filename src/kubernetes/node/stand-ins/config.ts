/** Stand-ins answer for the ports and exec calls of simulated pods. See docs/reference/stand-ins.md. */

/** It needs `ports` or `exec`. In the patterns, `*` matches any text. */
export interface StandIn {
  /** Identifies it in messages and in `{port:NAME}`. */
  readonly name: string
  /** A pattern for the pod's namespace. Default: any. */
  readonly namespace?: string
  /** A pattern for the pod's name. Default: any. */
  readonly pod?: string
  /** A pattern for the name of a running container. Default: any. */
  readonly container?: string
  /** A pattern for that container's image. Default: any. */
  readonly image?: string
  /** The pod's TCP ports. */
  readonly ports?: readonly number[]
  /** A pattern for the words of an exec, joined by spaces. */
  readonly exec?: string
  /** What a port sends before it closes the connection, or the output of an exec. */
  readonly reply?: string
  /** The error output of an exec. */
  readonly stderr?: string
  /** The exit code of an exec. Default 0. */
  readonly exitCode?: number
  /** The first match responds. Other requests get 404. */
  readonly http?: readonly StandInResponse[]
  /** For ports, a server that listens on 127.0.0.1:{port}. For exec, a program that gets the exec's words as further arguments. */
  readonly command?: readonly string[]
  /** A server that already listens on 127.0.0.1. */
  readonly hostPort?: number
  /** Each cluster has its own server, which every reset restarts with an empty {dir}. Default true. */
  readonly fresh?: boolean
  /** The time that the server of `command` has to open its port. Default 120. */
  readonly startSeconds?: number
}

export const hasFreshServer = ({ ports, command, fresh = true }: StandIn): boolean => Boolean(ports && command) && fresh

export interface StandInResponse {
  /** The HTTP method that a request must have. Default: any. */
  readonly method?: string
  /** A pattern for the path without its query. */
  readonly path?: string
  /** The response's status. Default 200. */
  readonly status?: number
  /** The response's headers. */
  readonly headers?: Readonly<Record<string, string>>
  /** Anything but a string is sent as JSON. */
  readonly body?: unknown
}

export interface StandInsConfig {
  /** Each server command has started, and has a `hostPort`. */
  readonly list: readonly StandIn[]
  /** The working directory of commands. */
  readonly cwd: string
  /** Holds the record of uses and failures. */
  readonly directory: string
}
