/** Joined nodes on test hosts. */
import { once } from 'node:events'
import { busyboxImage } from './containerd.js'
import type { Host } from './hosts.js'

/** Runs `troupe join ARGS` on a host, and resolves with the process when the node is Ready. */
export async function joinHost(host: Host, args: readonly string[] = []) {
  const running = host.troupe(['join', ...args, '--json'])
  const failure = await Promise.race([once(running.child.stdout, 'data').then(() => undefined), running.exited])
  if (failure) throw new Error(`troupe join on ${host.name} exited with ${failure.code}:\n${failure.stderr}`)
  return running
}

export const joinArguments = ({ server, token, caCertHash }) => [server, '--token', token, '--ca-cert-hash', caCertHash]

/** A pod that serves its name on port 8080. */
export function webPod(name: string, nodeName?: string) {
  const command = ['sh', '-c', `mkdir /www; printf ${name} >/www/index.html; echo started; exec httpd -f -vv -p 0.0.0.0:8080 -h /www`]
  const container = { name: 'web', image: busyboxImage, command, readinessProbe: { tcpSocket: { port: 8080 }, periodSeconds: 1 } }
  const spec = { nodeName, terminationGracePeriodSeconds: 0, containers: [container] }
  return { apiVersion: 'v1', kind: 'Pod', metadata: { name, labels: { app: name } }, spec }
}

export function webService(name: string) {
  const spec = { type: 'NodePort', selector: { app: name }, ports: [{ port: 80, targetPort: 8080 }] }
  return { apiVersion: 'v1', kind: 'Service', metadata: { name }, spec }
}
