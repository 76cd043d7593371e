/** A network namespace that has only a loopback interface, on which a gateway listens. No traffic goes through a helper process. */
import { execFile, spawn } from 'node:child_process'
import { readFileSync } from 'node:fs'
import type { Server } from 'node:net'
import { promisify } from 'node:util'
import { findTool } from '../../../kernel/drivers/host-tools.js'
import type { FailedConnections, Loopback } from '../../ports.js'

/** A socket stays in the namespace where it was made, so this program makes one and passes it on. */
const listenScript = `const server = net.createServer().listen(process.argv[1], '127.0.0.1', () => process.send('', server, () => process.exit()))`
/** The shell keeps the namespace until its input closes, which happens however this process dies. */
const holdScript = '"$0" link set lo up && "$@" && echo && read _'

function tool(name: string, inPackage: string): string {
  const path = findTool(name)
  if (!path) throw new Error(`${name} is missing: install ${inPackage}`)
  return path
}

/** Rejects with the cause if this machine does not allow it. */
export async function openLoopback(port: number, gateway: Server): Promise<Loopback> {
  if (process.platform !== 'linux') throw new Error('it needs the network namespaces of Linux')
  const [unshare, nsenter, ip] = [tool('unshare', 'util-linux'), tool('nsenter', 'util-linux'), tool('ip', 'iproute2')]
  const [uid, gid] = [process.getuid?.(), process.getgid?.()]
  const args = [uid === 0 ? '-n' : '-Urn', '/bin/sh', '-c', holdScript, ip, process.execPath, '-e', listenScript, String(port)]
  const holder = spawn(unshare, args, { detached: true, env: {}, stdio: ['pipe', 'pipe', 'pipe', 'ipc'] })
  // Only root of a user namespace may enter. A second one gives the command the user's own ids back.
  const asUser = ['-U', '--preserve-credentials', unshare, `--map-user=${uid}`, `--map-group=${gid}`]
  const enter = ['-t', String(holder.pid), '-n', ...(uid === 0 ? [] : asUser), '--']
  const close = (): void => void holder.kill('SIGKILL')
  holder.once('message', (_, listener: Server) => {
    listener.unref().on('connection', (socket) => gateway.emit('connection', socket.setNoDelay()))
    holder.once('close', () => listener.close())
  })
  try {
    await new Promise((resolve, reject) => {
      let errors = ''
      holder.stderr?.on('data', (chunk) => (errors += chunk))
      holder.stdout?.once('data', resolve)
      holder.on('error', reject).once('close', () => reject(new Error(errors.trim() || 'unshare failed')))
    })
    await promisify(execFile)(nsenter, [...enter, '/bin/sh', '-c', ':'])
    const failedConnections = (): FailedConnections => readFailures(`/proc/${holder.pid}/net/snmp`)
    failedConnections()
    return { prefix: [nsenter, ...enter], failedConnections, close }
  } catch (error) {
    close()
    throw error
  }
}

/** Each protocol has a line of names and a line of values. */
function readFailures(path: string): FailedConnections {
  const lines = readFileSync(path, 'latin1').split('\n')
  const count = (protocol: string, name: string): number => {
    const [names = [], values = []] = lines.filter((line) => line.startsWith(`${protocol}:`)).map((line) => line.split(' '))
    return Number(values[names.indexOf(name)] ?? 0)
  }
  return { refused: count('Tcp', 'AttemptFails'), unreachable: count('Ip', 'OutNoRoutes') + count('Udp', 'NoPorts') }
}
