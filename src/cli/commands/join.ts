/** `troupe join` and `troupe leave`. */
import { CodedError } from '../../base/errors.js'
import { createLogWriter } from '../../base/platform/log-writer.js'
import { storedNodeName } from '../../cluster/join/lifecycle.js'
import { defaultNodeName } from '../../cluster/join/settings.js'
import { type JoinedNode, type JoinOptions, joinCluster, leaveCluster } from '../../library/join.js'
import { mergeComponentFlags } from '../component-flags.js'
import { exitCodes } from '../exit-codes.js'
import { onInterrupt } from '../interrupt.js'
import { commandSocket, defaultDataDir, find, noteStarting, register, unregister } from '../local-clusters/registry.js'
import { serveCommands } from '../local-clusters/socket/server.js'
import { print } from '../output.js'

const writeLog = createLogWriter(process.stderr)

interface JoinFlags extends JoinOptions {
  readonly kubeletArg: readonly string[]
  readonly timeout?: number
  readonly json?: boolean
  readonly quiet?: boolean
  readonly verbose?: boolean
}

/** No cluster's name has a dot. */
const dataDirOf = ({ dataDir, nodeName = defaultNodeName() }: JoinOptions): string => dataDir ?? defaultDataDir(`node.${nodeName}`)

export async function join(flags: JoinFlags, servers: string | undefined): Promise<number> {
  const { kubeletArg, timeout, json = false, quiet, verbose, ...options } = flags
  const { signal, stopped } = onInterrupt()
  const kubelet = kubeletArg.length > 0 && (await mergeComponentFlags(kubeletArg, {}, 'kubelet'))
  const name = options.nodeName ?? (await storedNodeName(dataDirOf(options))) ?? defaultNodeName()
  let isStarting = true
  const node = await joinCluster({
    ...options,
    ...(servers !== undefined && { server: servers.split(',') }),
    ...(timeout !== undefined && { timeoutMs: timeout }),
    ...(kubelet && { kubelet }),
    dataDir: dataDirOf(options),
    signal,
    onLog({ level, actor, message, fields }) {
      if (isStarting && actor === 'node' && level === 'info') noteStarting(name, message)
      if (verbose || level === 'warn' || level === 'error' || (!quiet && actor === 'node' && level === 'info'))
        writeLog(`${actor === 'node' ? '' : `${actor}: `}${message}${fields ? ` ${JSON.stringify(fields)}` : ''}`)
    },
  }).finally(() => {
    isStarting = false
    noteStarting(name, undefined)
  })
  return serve(node, stopped, json).finally(node.stop)
}

/** Makes the node reachable by `troupe ps`, `kill` and others, until a signal or `troupe down`. */
async function serve(node: JoinedNode, stopped: Promise<number>, json: boolean): Promise<number> {
  const { server, dataDir, nodeIp, podCidr, kubeconfigPath: kubeconfig } = node
  const holder = await find(node.name)
  const name = holder && holder.dataDir !== dataDir ? `${node.name}-${process.pid}` : node.name
  const entry = { name, pid: process.pid, server, socket: await commandSocket('node'), kubeconfig, dataDir, startedAt: Date.now() }
  let down = (): void => {}
  const askedDown = new Promise<number>((resolve) => (down = () => resolve(exitCodes.ok)))
  const commands = await serveCommands(entry.socket, node, entry.startedAt, down)
  await register({ ...entry, ephemeral: false })
  print(
    { ...entry, node: node.name, nodeIp, podCidr },
    json,
    () => `Node "${node.name}" is Ready. See its actors with "troupe ps --name ${name}".`,
  )
  const code = await Promise.race([stopped, askedDown])
  await unregister(name)
  await commands.close()
  return code
}

export async function leave(options: Pick<JoinOptions, 'dataDir' | 'nodeName'>): Promise<number> {
  if (options.dataDir && options.nodeName)
    throw new CodedError('InvalidOption', 'Cannot leave the cluster: give --data-dir or --node-name, not both')
  const name = await leaveCluster({ dataDir: dataDirOf(options) })
  process.stderr.write(`Removed node "${name}" from this host. Remove it from the cluster with "kubectl delete node ${name}".\n`)
  return exitCodes.ok
}
