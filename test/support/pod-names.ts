/** Services and their names as Pods find them: through the C library and /etc/resolv.conf. */
import { until } from './cluster.js'
import { type Loose, podsPath, type RealPods } from './real-pods.js'

export const namespace = '/api/v1/namespaces/default'
export const local = 'svc.cluster.local'

/** What this prints in a shell of the Pod; agnhost leaves out what is empty. */
export async function output({ must }: RealPods, { metadata }: Loose, command: string): Promise<string> {
  const path = `${podsPath}/${metadata.name}:8080/proxy/shell?shellCommand=${encodeURIComponent(command)}`
  const answer = await must(200, 'GET', path)
  const { output: said = '' } = typeof answer === 'string' ? JSON.parse(answer) : answer
  return said.trim()
}

/** The IPv4 addresses of a name as the Pod's C library finds them, by UDP and by TCP; '' for none. */
export async function found(pods: RealPods, pod: Loose, name: string): Promise<string> {
  const addresses = (options: string) =>
    output(pods, pod, `RES_OPTIONS=${options} getent --no-addrconfig ahostsv4 ${name} | cut -d ' ' -f 1 | sort -u | tr '\\n' ' '`)
  const [udp, tcp] = [await addresses('attempts:2'), await addresses('use-vc')]
  return udp === tcp ? udp : `${udp} by UDP, ${tcp} by TCP`
}

/** Resolves when a name has these addresses, apart by spaces. */
export const settledName = (pods: RealPods, pod: Loose, name: string, wanted: string) =>
  until(`${name} is ${wanted}`, async () => (await found(pods, pod, name)) === wanted)

/** The port of who answers by HTTP, as serve() makes them. */
export const http = { name: 'http', port: 80, targetPort: 8080, protocol: 'TCP' }
export const makeService = ({ must }: RealPods, name: string, spec: Loose): Promise<Loose> =>
  must(201, 'POST', `${namespace}/services`, { metadata: { name }, spec })
