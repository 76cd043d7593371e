/** Helpers to create Services and resolve their names as Pods do, through the C library and /etc/resolv.conf. */
import { until } from './cluster.js'
import { type Loose, podsPath, type RealPods } from './real-pods.js'

export const namespace = '/api/v1/namespaces/default'
export const local = 'svc.cluster.local'

/** Runs a shell command in the Pod and returns its output. agnhost omits the field if the output is empty. */
export async function output({ must }: RealPods, { metadata }: Loose, command: string): Promise<string> {
  const path = `${podsPath}/${metadata.name}:8080/proxy/shell?shellCommand=${encodeURIComponent(command)}`
  const answer = await must(200, 'GET', path)
  const { output: said = '' } = typeof answer === 'string' ? JSON.parse(answer) : answer
  return said.trim()
}

/** Resolves a name to IPv4 addresses with the Pod's C library, over both UDP and TCP. Returns '' if there are none. */
export async function found(pods: RealPods, pod: Loose, name: string): Promise<string> {
  const addresses = (options: string) =>
    output(pods, pod, `RES_OPTIONS=${options} getent --no-addrconfig ahostsv4 ${name} | cut -d ' ' -f 1 | sort -u | tr '\\n' ' '`)
  const [udp, tcp] = [await addresses('attempts:2'), await addresses('use-vc')]
  return udp === tcp ? udp : `${udp} by UDP, ${tcp} by TCP`
}

/** Waits until `name` resolves to `wanted`, a space-separated list of addresses. */
export const settledName = (pods: RealPods, pod: Loose, name: string, wanted: string) =>
  until(`${name} is ${wanted}`, async () => (await found(pods, pod, name)) === wanted)

/** The Service port for the HTTP server Pods that serve() creates. */
export const http = { name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }
export const makeService = ({ must }: RealPods, name: string, spec: Loose): Promise<Loose> =>
  must(201, 'POST', `${namespace}/services`, { metadata: { name }, spec })
