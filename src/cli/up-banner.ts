/** What `troupe up` and `troupe start` print when the cluster is ready. */
import { defaultKubernetesVersion } from '../base/kubernetes-version.js'
import { shellOf } from '../base/shell.js'
import { describePorts } from '../cluster/config/published-ports.js'
import { shellImage } from '../kubernetes/images/advice.js'
import type { Registration } from './local-clusters/registry.js'
import { print } from './output.js'
import { runtimeBanner } from './runtime-banner.js'
import type { UpOptions } from './up-options.js'

/** Returns the first commands to suggest for a cluster that starts without nodes. Undefined for any other cluster. */
function setUpCommands({ cluster: { federation, advertiseAddress, runtime }, isCri }: UpOptions, nameFlag: string): string[] | undefined {
  if (federation) return [`troupe federation join MEMBER --cluster-kubeconfig FILE${nameFlag}`, 'kubectl get clusters']
  if (isCri || runtime === 'sim' || !advertiseAddress) return undefined
  return [`troupe token create --print-join-command${nameFlag}   # run the printed line on each worker`, 'kubectl get nodes']
}

export function announce(registration: Registration, options: UpOptions): void {
  const kubeconfig = (options.start && options.kubeconfig) ?? registration.kubeconfig
  const { server, name, runtime, kubernetesVersion = defaultKubernetesVersion } = registration
  const nameFlag = name === 'troupe' ? '' : ` --name ${name}`
  const shell = shellOf(process)
  const setUp = setUpCommands(options, nameFlag)
  const commands = setUp ?? [
    'kubectl get nodes',
    `kubectl create deployment web --image=${options.isCri ? 'busybox' : shellImage} -- sh -c ${shell.quote('while true; do echo hello; sleep 1; done')}`,
  ]
  const stop = `"troupe ${options.start ? 'stop' : 'down'}${nameFlag}"${options.detach ? '' : ' or Ctrl-C'}`
  print(registration, options.json ?? false, () =>
    [
      `API server   ${server}`,
      `Kubeconfig   ${kubeconfig}`,
      ...(kubernetesVersion === defaultKubernetesVersion ? [] : [`Kubernetes   ${kubernetesVersion}`]),
      ...(registration.container ? [`Container    ${registration.container.name}`] : []),
      ...publishedLines(registration),
      ...(runtime && !setUp ? runtimeBanner(runtime, registration.ephemeral ? undefined : nameFlag) : []),
      '',
      ...(options.start?.isFound ? ['Try it:'] : ['Use it from another shell:', `  ${shell.setVariable('KUBECONFIG', kubeconfig)}`]),
      ...commands.map((command) => `  ${command}`),
      '',
      ...(options.start ? [`"troupe status${nameFlag}" lists the URLs of its Services and Ingresses.`] : []),
      `See its actors with "troupe ps${nameFlag}", kill one with "troupe kill ACTOR${nameFlag}", stop it with ${stop}.`,
    ].join('\n'),
  )
}

function publishedLines({ publishedPorts, container }: Registration): string[] {
  if (publishedPorts) return [`Published    ${describePorts(publishedPorts)}`]
  return container ? ['Published    none; --publish adds the ports of Ingresses, NodePorts and LoadBalancers'] : []
}
