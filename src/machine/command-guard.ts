/**
 * Stops a user's command that is meant for Troupe from changing the user's own cluster. A kubectl or helm command runs only after a trial
 * (client-trial.ts) has shown that the program uses the kubeconfig that it is given. Other commands cannot be tested, so they only get a
 * warning if the kubectl or helm on their PATH fails that trial.
 */
import { CodedError } from '../base/errors.js'
import { type Client, type ClientName, clientNameOf, strays, tryClient } from './client-trial.js'

/** Returns the program and arguments to run for a given kubeconfig. */
export type GuardedCommand = (kubeconfig: string) => readonly string[]

export interface GuardOptions {
  /** The commands' environment. */
  readonly env: NodeJS.ProcessEnv
  /** The error code with which a command is refused. */
  readonly code: string
  warn(message: string): void
}

/** The flags besides --kubeconfig that choose a cluster or its credentials. An empty value clears what a launcher has set. */
const overrides: Readonly<Record<ClientName, readonly string[]>> = {
  kubectl: ['--context', '--cluster', '--server', '--user', '--token', '--certificate-authority'],
  helm: ['--kube-context', '--kube-apiserver', '--kube-token', '--kube-ca-file'],
}

/**
 * Subcommands that get an explicit --kubeconfig, because a launcher may route writes differently from the trial's read. Other subcommands
 * do not get it, because they may be plugins that reject the flag.
 */
const writingCommands: Readonly<Record<ClientName, readonly string[]>> = {
  kubectl: [
    ...['annotate', 'apply', 'autoscale', 'certificate', 'cordon', 'cp', 'create', 'debug', 'delete', 'drain', 'edit', 'exec', 'expose'],
    ...['label', 'patch', 'replace', 'rollout', 'run', 'scale', 'set', 'taint', 'uncordon'],
  ],
  helm: ['install', 'upgrade', 'uninstall', 'delete', 'rollback', 'test'],
}

export const launcherAdvice = (name: string): string =>
  `It may be a launcher that chooses a cluster itself, such as a mise shim or MicroK8s's. Put the folder of the real ${name} first on the PATH`

/** Removes the variables that client libraries and Helm prefer to KUBECONFIG, because they would lead to the user's cluster or releases. */
export function withoutOtherClusters(env: NodeJS.ProcessEnv): NodeJS.ProcessEnv {
  const names = [
    ...['KUBERNETES_SERVICE_HOST', 'KUBERNETES_SERVICE_PORT', 'KUBERNETES_MASTER', 'HELM_KUBECONTEXT'],
    ...(env['HELM_KUBEAPISERVER'] ? ['HELM_KUBEAPISERVER', 'HELM_KUBETOKEN', 'HELM_KUBECAFILE', 'HELM_KUBETLS_SERVER_NAME'] : []),
    ...(env['HELM_DRIVER'] === 'sql' ? ['HELM_DRIVER'] : []),
  ]
  return Object.fromEntries(Object.entries(env).filter(([name]) => !names.includes(name)))
}

const emitted = new Set<string>()

/** Emits a process warning, once per message. The user sees it before the command runs, unlike the warnings in a result. */
export function warnOfOtherCluster(message: string): void {
  if (!emitted.has(message)) process.emitWarning(message, 'TroupeWarning', 'TROUPE_OTHER_CLUSTER')
  emitted.add(message)
}

/** Checks commands before they run. It caches the result of each program's trial. */
export class CommandGuard {
  readonly #options: GuardOptions
  /** Whether each program needs all the flags that name a cluster. */
  readonly #needsOverrides = new Map<string, Promise<boolean>>()
  #pathCheck: Promise<void> | undefined

  constructor(options: GuardOptions) {
    this.#options = options
  }

  /** Returns the command with the flags that direct it to Troupe. Rejects if it is a kubectl or helm that no flags can direct there. */
  async check(command: readonly string[]): Promise<GuardedCommand> {
    const [program = ''] = command
    const name = clientNameOf(program)
    if (!name) {
      await (this.#pathCheck ??= this.#checkPath())
      return () => command
    }
    const proof = this.#needsOverrides.get(program) ?? this.#prove({ name, program, env: this.#options.env })
    this.#needsOverrides.set(program, proof)
    if (await proof) return (kubeconfig) => withFlags(command, allFlags(name, kubeconfig, ownFlagsOf(command)))
    const isWrite = subcommandsOf(command).some((word) => writingCommands[name].includes(word))
    return (kubeconfig) => withFlags(command, isWrite ? [`--kubeconfig=${kubeconfig}`] : [])
  }

  /** Returns false if KUBECONFIG is enough for the client, and true if the client needs all the flags. Throws if neither works. */
  async #prove(client: Client): Promise<boolean> {
    const plain = await tryClient(client)
    // The caller reports a program that cannot be started.
    if (plain.hasArrived || !plain.hasStarted) return false
    const { hasArrived, failure, output } = await tryClient(client, (kubeconfig) => allFlags(client.name, kubeconfig))
    if (hasArrived) return true
    const printed = failure || output.trim().split('\n')[0]
    const lines = [
      `Cannot run "${client.program}": a trial read did not reach Troupe, even with --kubeconfig, so the command could change another cluster.`,
      `${launcherAdvice(client.name)}.`,
      ...(printed ? [`The trial ended with: ${printed}`] : []),
    ]
    throw new CodedError(this.#options.code, lines.join('\n'))
  }

  async #checkPath(): Promise<void> {
    const { env, warn } = this.#options
    const names = ['kubectl', 'helm'] as const
    const found = await Promise.all(names.map((name) => strays({ name, program: name, env })))
    for (const name of names.filter((_, i) => found[i]))
      warn(
        `The ${name} on the PATH did not follow KUBECONFIG in a trial, so a command that runs it can change your own cluster. ${launcherAdvice(name)}.`,
      )
  }
}

const allFlags = (name: ClientName, kubeconfig: string, except: readonly string[] = []): string[] => [
  `--kubeconfig=${kubeconfig}`,
  ...overrides[name].filter((flag) => !except.includes(flag)).map((flag) => `${flag}=`),
]

/** The words that may be the subcommand. If flags come first, it can be any word, because some of those flags take a value. */
const subcommandsOf = ([, ...args]: readonly string[]): readonly string[] => (args[0]?.startsWith('-') ? args : args.slice(0, 1))

/**
 * The flags that must not be added, because this kubectl command gives them another meaning. In `create rolebinding`, --user adds a
 * subject.
 */
function ownFlagsOf(command: readonly string[]): readonly string[] {
  if (subcommandsOf(command).includes('config')) return overrides.kubectl
  return command.some((word) => ['rolebinding', 'clusterrolebinding', 'subject'].includes(word)) ? ['--user'] : []
}

/** Adds the flags after the command's own, but leaves out each one that the command sets itself. */
function withFlags(command: readonly string[], flags: readonly string[]): string[] {
  const end = command.includes('--') ? command.indexOf('--') : command.length
  const own = command.slice(0, end)
  const given = own.map((word) => (/^-s(=|http|$)/.test(word) ? '--server' : word.split('=')[0]))
  return [...own, ...flags.filter((flag) => !given.includes(flag.split('=')[0])), ...command.slice(end)]
}
