/** What the agent does to the container, and reads from it. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'

/**
 * cgroup v2 enables controllers only for the children of a group without processes, and the container's root group is not exempt as the
 * machine's is. So its processes move into a leaf. Without that, pods get no CPU limits.
 */
export function leaveRootGroup(root: string): void {
  if (!existsSync(join(root, 'cgroup.controllers'))) return
  mkdirSync(join(root, 'init'), { recursive: true })
  for (const pid of readFileSync(join(root, 'cgroup.procs'), 'utf8').match(/^[1-9]\d*$/gm) ?? [])
    writeFileSync(join(root, 'init', 'cgroup.procs'), pid, { flag: 'a' })
}

/**
 * The loopback address at which a port is served, given the text of /proc/net/tcp. Each load balancer has an address of its own.
 * The lowest one wins, which is 127.0.0.1 if that is among them.
 */
export function listenerAddress(sockets: string, port: number): string {
  // An address is in the processor's byte order, and 0A is the state LISTEN.
  const listening = [...sockets.matchAll(/^ *\d+: (\w{6}7F):(\w{4}) \S+ 0A /gm)].filter(
    ([, , hex = '']) => Number.parseInt(hex, 16) === port,
  )
  const [lowest] = listening.map(([, address = '']) => Buffer.from(address, 'hex').reverse()).sort(Buffer.compare)
  return lowest?.join('.') ?? '127.0.0.1'
}

/** Makes pulls get their credentials from the host: a Docker credential helper relays its input and output to `socket`. */
export function installCredentialHelper(directory: string, socket: string): Record<string, string> {
  const program = `process.stdin.pipe(net.connect("${socket}")).pipe(process.stdout)`
  writeFileSync(join(directory, 'docker-credential-troupe'), `#!/bin/sh\nexec node -e '${program}'\n`, { mode: 0o700 })
  writeFileSync(join(directory, 'config.json'), JSON.stringify({ credsStore: 'troupe' }))
  return { DOCKER_CONFIG: directory, PATH: `${process.env['PATH']}:${directory}` }
}
