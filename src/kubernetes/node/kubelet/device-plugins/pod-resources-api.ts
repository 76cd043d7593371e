/** The pod resources API, from which plugins and exporters learn the devices of each container (k8s.io/kubelet/pkg/apis/podresources). */
import type { Pod } from '../../../api/types/core-v1.js'
import { implement, type ServedService } from '../../runtime/message-table.js'
import type { Allocation } from './host.js'
import type { DevicePlugins } from './plugins.js'

const devices = { resource: [1, 'string'], ids: [2, 'string', 'repeated'] } as const
const podName = { name: [1, 'string'], namespace: [2, 'string'] } as const
const podResources = { ...podName, containers: [3, { name: [1, 'string'], devices: [2, devices, 'repeated'] }, 'repeated'] } as const

export const listerService = {
  name: 'v1.PodResourcesLister',
  methods: {
    List: [{}, { pods: [1, podResources, 'repeated'] }],
    Get: [podName, { pod: [1, podResources] }],
    GetAllocatableResources: [{}, { devices: [1, devices, 'repeated'] }],
  },
} as const

interface Devices {
  readonly plugins: DevicePlugins
  allocationsOf(pod: Pod, container: string): Allocation[]
}

export function podResourcesServices(manager: Devices, activePods: () => readonly Pod[]): ServedService[] {
  const { plugins } = manager
  function describe(pod: Pod) {
    const sidecars = pod.spec?.initContainers?.filter(({ restartPolicy }) => restartPolicy === 'Always') ?? []
    const containers = [...sidecars, ...(pod.spec?.containers ?? [])].map(({ name }) => ({
      name,
      devices: manager.allocationsOf(pod, name),
    }))
    return { name: pod.metadata.name, namespace: pod.metadata.namespace, containers }
  }
  const v1 = implement(listerService, {
    List: async () => ({ pods: activePods().map(describe) }),
    async Get({ name, namespace }) {
      const pod = activePods().find(({ metadata }) => metadata.name === name && metadata.namespace === namespace)
      if (!pod) throw new Error(`pod ${name} in namespace ${namespace} not found`)
      return { pod: describe(pod) }
    },
    GetAllocatableResources: async () => ({
      devices: plugins.names().flatMap((resource) => plugins.healthyIds(resource).map((id) => ({ resource, ids: [id] }))),
    }),
  })
  return [v1, { ...v1, name: 'v1alpha1.PodResourcesLister', methods: { List: listerService.methods.List } }]
}
