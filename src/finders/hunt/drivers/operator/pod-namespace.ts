/**
 * A second network namespace, linked to a command's, that has all addresses of the cluster. In the command's own, a pod's port would
 * collide with the same port of the operator.
 */
import { type ChildProcess, spawn } from 'node:child_process'
import type { Server } from 'node:net'
import { configure, inside, tool, untilEntered } from './namespace.js'

/** From a range that is reserved for documentation. */
const operatorIp = '192.0.2.1'
const podsIp = '192.0.2.2'
/** It passes on a listening socket for each IP:PORT that it is sent, and ends when its channel closes. */
const listenScript = `process.on('message', (address) => {
  const [host, port] = address.split(':')
  const server = net.createServer((socket) => socket.destroy()).on('error', (error) => process.send(error.message))
  server.listen(Number(port), host, () => process.send('', server, () => server.close(() => process.send(''))))
})
console.log()`

export interface PodNamespace {
  /** One call at a time. `onServer` is called before any connection is accepted. */
  listen(address: string, onServer: (server: Server) => void): Promise<void>
}

/** It ends with `holder`, the process that keeps the command's namespace. */
export async function openPodNamespace(holder: ChildProcess, ranges: readonly string[]): Promise<PodNamespace> {
  const [program = '', ...args] = [...inside(holder), tool('unshare'), '-n', process.execPath, '-e', listenScript]
  const helper = spawn(program, args, { detached: true, env: {}, stdio: ['ignore', 'pipe', 'pipe', 'ipc'] })
  holder.once('close', () => helper.kill('SIGKILL'))
  await untilEntered(helper)
  const up = (ip: string): string[] => [`address add ${ip}/30 dev eth0`, 'link set eth0 up']
  const link = `link add eth0 type veth peer name eth0 netns ${helper.pid}`
  await configure(holder, [link, ...up(operatorIp), ...ranges.map((range) => `route replace ${range} via ${podsIp}`)])
  await configure(helper, ['link set lo up', ...up(podsIp), ...ranges.map((range) => `route replace local ${range} dev lo`)])
  return {
    listen: (address, onServer) =>
      new Promise((resolve, reject) => {
        const onClose = (): void => onMessage('its helper process has ended')
        function onMessage(problem: string, server?: Server): void {
          if (server) {
            onServer(server)
            return
          }
          helper.off('message', onMessage).off('close', onClose)
          if (problem) reject(new Error(problem))
          else resolve()
        }
        helper
          .on('message', onMessage)
          .once('close', onClose)
          .send(address, (error) => error && onClose())
      }),
  }
}
