/** A network namespace for a command, on whose loopback some of our servers listen. No traffic goes through a helper process. */

import { spawn } from 'node:child_process'
import type { Server } from 'node:net'
import { type DnsResponse, emptyResponse, type Question } from '../../../../kubernetes/node/dns/message.js'
import { hasPorts } from '../../operator/network.js'
import type { FailedConnections, Loopback, SimulatedNetwork } from '../../ports.js'
import { asUser, nothing } from './enter-loopback.js'
import { countFailures } from './failed-connections.js'
import { serveNames, useNameServer } from './names.js'
import { configure, inside, isRoot, run, tool, untilEntered } from './namespace.js'
import { openPodNamespace } from './pod-namespace.js'
import { StandInRelay } from './stand-in-relay.js'

const nameServer = '127.0.0.153'
/** A socket stays in the namespace where it was made, so this program makes them and passes them on. */
const listenScript = `(async () => {
  const pass = (name, socket) => new Promise((resolve) => socket.once('listening', () => process.send(name, socket, resolve)))
  for (const port of process.argv[1].split(',')) await pass(port, net.createServer().listen(port, '127.0.0.1'))
  if (process.argv[2]) await pass('names', net.createServer().listen(53, process.argv[2]))
  if (process.argv[2]) await pass('names', dgram.createSocket('udp4').bind(53, process.argv[2]))
  process.send('done', () => process.exit())
})()`
/** The shell keeps the namespace until its input closes, which happens however this process dies. */
const holdScript = '"$0" link set lo up && "$@" && echo && read _'

/** `servers` is by port, and `folder` is for its files. Rejects with the cause if this machine does not allow it. */
export async function openLoopback(servers: ReadonlyMap<number, Server>, folder: string, simulated?: SimulatedNetwork): Promise<Loopback> {
  if (process.platform !== 'linux') throw new Error('it needs the network namespaces of Linux')
  const listen = [process.execPath, '-e', listenScript, [...servers.keys()].join(), simulated ? nameServer : '']
  const args = [isRoot() ? '-n' : '-Urn', '/bin/sh', '-c', holdScript, tool('ip'), ...listen]
  const holder = spawn(tool('unshare'), args, { detached: true, env: {}, stdio: ['pipe', 'pipe', 'pipe', 'ipc'] })
  let relay: StandInRelay | undefined
  function close(): void {
    relay?.close()
    holder.kill('SIGKILL')
  }
  let foreignNames = 0
  let hasNameServer = false
  async function answer(question: Question): Promise<DnsResponse> {
    if (relay) await simulated?.view.catchUp()
    const response = simulated?.view.lookUp(question)
    if (!relay && response?.answers.length && !question.name.startsWith('kubernetes.default')) simulated?.view.noteUnanswered(question.name)
    if (!response) foreignNames++
    await relay?.sync()
    // Without stand-ins, a cluster name fails as it does on the machine's network.
    return (relay && response) ?? emptyResponse(response ? 'NXDOMAIN' : 'REFUSED')
  }
  holder.on('message', (name, listener: Server) => {
    if (name === 'done') return
    if (name === 'names') serveNames(listener.unref(), answer)
    else listener.unref().on('connection', (socket) => servers.get(Number(name))?.emit('connection', socket.setNoDelay()))
    holder.once('close', () => listener.close())
  })
  async function tryPrefix(mounts: readonly string[]): Promise<string[]> {
    const prefix = [...inside(holder), ...mounts, ...asUser()]
    await run([...prefix, ...nothing])
    hasNameServer = mounts.length > 0
    return prefix
  }
  async function joinCluster({ view, standIns }: SimulatedNetwork): Promise<string[]> {
    if (hasPorts(standIns)) {
      relay = new StandInRelay(await openPodNamespace(holder, view.ranges), view, standIns.config)
      return tryPrefix(await useNameServer(folder, nameServer, view.searches))
    }
    // The kernel does not count these among the missing routes.
    await configure(
      holder,
      view.ranges.map((range) => `route replace unreachable ${range}`),
    )
    return useNameServer(folder, nameServer, view.searches)
      .then(tryPrefix)
      .catch(() => tryPrefix([]))
  }
  try {
    await untilEntered(holder)
    const prefix = await (simulated ? joinCluster(simulated) : tryPrefix([]))
    const count = await countFailures(holder, hasNameServer)
    const failedConnections = (): FailedConnections => {
      const { refused, unreachable } = count()
      return { refused, unreachable: unreachable + foreignNames }
    }
    return { prefix, failedConnections, close, ...(relay && { standIns: relay }) }
  } catch (error) {
    close()
    throw error
  }
}
