/** A theme is a set of kinds whose objects act on each other. A generated workload draws the kinds of one or two themes. */
import * as api from '../../../../../kubernetes/client/resources.js'
import { type ControllerName, controllerCatalog } from '../../../../../kubernetes/controllers/catalog.js'

const priorityClasses = api.resourceType('scheduling.k8s.io/v1', 'priorityclasses', 'PriorityClass', false)

interface Theme {
  /** A kind that is listed twice is drawn twice as often. */
  readonly kinds: readonly api.ResourceType[]
  /** Whether its pods must run, which takes a scheduler and kubelets. */
  readonly needsNodes: boolean
  /** Its steps roll out many pods, so a workload has fewer of them. */
  readonly isCostly?: true
  /** It cordons and taints nodes, or takes any device, so nothing that expects its pods to run can share the cluster with it. */
  readonly isDisruptive?: true
}

const { pods, deployments, replicaSets, statefulSets, daemonSets, jobs, services, persistentVolumeClaims: claims } = api
const storage = [claims, api.persistentVolumes, api.storageClasses]

const table = {
  workloads: { kinds: [deployments, deployments, replicaSets, api.replicationControllers, pods], needsNodes: true, isCostly: true },
  stateful: { kinds: [statefulSets, statefulSets, daemonSets, daemonSets, api.controllerRevisions, pods], needsNodes: true },
  batch: { kinds: [jobs, jobs, api.cronJobs, pods], needsNodes: true },
  services: { kinds: [services, services, services, services, pods, pods, api.endpoints, api.endpointSlices], needsNodes: true },
  volumes: { kinds: [...storage, claims, api.persistentVolumes], needsNodes: false },
  mounts: { kinds: [...storage, pods, statefulSets, api.configMaps], needsNodes: true },
  limits: {
    kinds: [api.resourceQuotas, api.podDisruptionBudgets, api.namespaces, api.serviceAccounts, deployments, replicaSets, pods, pods],
    needsNodes: true,
    isCostly: true,
  },
  scheduling: { kinds: [pods, pods, pods, replicaSets, priorityClasses, api.podDisruptionBudgets], needsNodes: true },
  devices: {
    kinds: [
      api.deviceClasses,
      api.resourceSlices,
      api.resourceClaims,
      api.resourceClaims,
      api.resourceClaimTemplates,
      pods,
      pods,
      pods,
      pods,
    ],
    isDisruptive: true,
    needsNodes: true,
  },
  nodes: { kinds: [api.nodes, api.nodes, daemonSets, replicaSets, pods, pods], needsNodes: true, isDisruptive: true },
} satisfies Record<string, Theme>

export type ThemeName = keyof typeof table
export const themes: Readonly<Record<ThemeName, Theme>> = table
export const themeNames = Object.keys(table) as ThemeName[]

export const kindsOf = (names: readonly ThemeName[]): api.ResourceType[] => names.flatMap((name) => themes[name].kinds)

/** Returns the controllers that any workload needs, and those whose first trigger, their main object, is one of the themes' kinds. */
export function controllersOf(names: readonly ThemeName[]): ControllerName[] {
  const kinds = kindsOf(names).map(({ kind }) => kind)
  const triggered = controllerCatalog.filter(({ triggers }) => kinds.includes(triggers?.[0]?.resource.kind ?? ''))
  return ['garbage-collector-controller', 'serviceaccount-controller', ...triggered.map(({ name }) => name)]
}
