/**
 * The CustomResourceDefinitions for injecting faults with `kubectl apply`: the Chaos Mesh kinds that mesh/chaos-mesh.ts supports, and
 * ChaosPlan for a Troupe plan. Names, short names and columns follow Chaos Mesh (config/crd/bases).
 */
import { managedByLabel, meshGroup, planGroup } from '../../kubernetes/api/chaos-rights.js'
import type { CustomResourceDefinition, JSONSchemaProps } from '../../kubernetes/api/types/apiextensions-v1.js'

export const chaosVersion = 'v1alpha1'

export interface ChaosKind {
  readonly group: string
  readonly kind: string
  readonly plural: string
  readonly shortNames: readonly string[]
  readonly spec: JSONSchemaProps
}

const text: JSONSchemaProps = { type: 'string' }
const free: JSONSchemaProps = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true }
const choice = (...values: string[]): JSONSchemaProps => ({ type: 'string', enum: values })
const duration: JSONSchemaProps = { type: 'string', pattern: '^[0-9]+(\\.[0-9]+)?(ms|s|m|h)([0-9]+(\\.[0-9]+)?(ms|s|m))*$' }

/** A spec schema that validates these fields and preserves all others. The plan parser validates the rest. */
const specOf = (properties: Record<string, JSONSchemaProps>, required: string[] = []): JSONSchemaProps => ({
  ...free,
  properties,
  required,
})

const targeted = {
  mode: choice('one', 'all', 'fixed', 'fixed-percent', 'random-max-percent'),
  value: text,
  selector: free,
  duration,
}
const needsTarget = ['mode', 'selector']

export const chaosKinds: readonly ChaosKind[] = [
  mesh('PodChaos', [], specOf({ ...targeted, action: choice('pod-kill', 'pod-failure', 'container-kill') }, ['action', ...needsTarget])),
  mesh(
    'NetworkChaos',
    [],
    specOf(
      {
        ...targeted,
        action: choice('netem', 'delay', 'loss', 'duplicate', 'corrupt', 'partition', 'bandwidth'),
        direction: choice('to', 'from', 'both'),
      },
      ['action', ...needsTarget],
    ),
  ),
  mesh('IOChaos', [], specOf({ ...targeted, action: choice('latency', 'fault', 'attrOverride', 'mistake') }, ['action', ...needsTarget])),
  mesh('TimeChaos', [], specOf({ ...targeted, timeOffset: text }, ['timeOffset', ...needsTarget])),
  mesh('StressChaos', [], specOf({ ...targeted, stressors: free }, needsTarget)),
  mesh('DNSChaos', [], specOf({ ...targeted, action: choice('error', 'random') }, ['action', ...needsTarget])),
  // Without a selector, it targets the API server.
  mesh('HTTPChaos', [], specOf({ ...targeted, target: choice('Request', 'Response') }, ['target'])),
  mesh('Schedule', [], specOf({ schedule: text, type: text }, ['schedule', 'type'])),
  mesh('Workflow', ['wf'], specOf({ entry: text, templates: { type: 'array', items: free } }, ['entry', 'templates'])),
  { group: planGroup, kind: 'ChaosPlan', plural: 'chaosplans', shortNames: [], spec: specOf({}, []) },
]

function mesh(kind: string, shortNames: readonly string[], spec: JSONSchemaProps): ChaosKind {
  return { group: meshGroup, kind, plural: `${kind.toLowerCase()}${kind.endsWith('Chaos') ? '' : 's'}`, shortNames, spec }
}

/** Returns the CRD of each chaos kind. */
export function chaosDefinitions(): CustomResourceDefinition[] {
  return chaosKinds.map(({ group, kind, plural, shortNames, spec }) => ({
    apiVersion: 'apiextensions.k8s.io/v1',
    kind: 'CustomResourceDefinition',
    metadata: { name: `${plural}.${group}`, labels: { [managedByLabel]: 'troupe' } },
    spec: {
      group,
      scope: 'Namespaced',
      names: { kind, plural, singular: kind.toLowerCase(), listKind: `${kind}List`, shortNames: [...shortNames], categories: ['chaos'] },
      versions: [
        {
          name: chaosVersion,
          served: true,
          storage: true,
          subresources: { status: {} },
          schema: {
            openAPIV3Schema: {
              type: 'object',
              required: ['spec'],
              properties: { apiVersion: text, kind: text, metadata: { type: 'object' }, spec, status: free },
            },
          },
          additionalPrinterColumns: columnsOf(kind),
        },
      ],
    },
  }))
}

function columnsOf(kind: string) {
  const condition = (name: string, type: string) => ({ name, type: 'string', jsonPath: `.status.conditions[?(@.type=="${type}")].status` })
  const age = { name: 'age', type: 'date', jsonPath: '.metadata.creationTimestamp' }
  const verdict = { name: 'verdict', type: 'string', jsonPath: '.status.verdict.outcome' }
  const common = [condition('injected', 'AllInjected'), condition('recovered', 'AllRecovered')]
  return kind === 'ChaosPlan' ? [...common, verdict, age] : [{ name: 'action', type: 'string', jsonPath: '.spec.action' }, ...common, age]
}
