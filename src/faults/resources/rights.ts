/**
 * The rights that the writer of a chaos object needs. They are derived from the parsed plan, which is what runs. A fault, check or field
 * that neither this file nor the fault's kind lists needs a cluster administrator.
 */
import type { RequiredRight, ResourceRight } from '../../kubernetes/api/chaos-rights.js'
import type { Fault } from '../catalog.js'
import { faultCatalog } from '../catalog.js'
import type { Check } from '../plan/plan.js'
import type { PodRef } from '../plan/references.js'
import { isFileFault } from '../pods/file-damage.js'
import type { PodSelector } from '../pods/selector.js'
import { isOperation, type Operation } from '../types/operations.js'
import { selectorsOf } from '../types/pods.js'
import { show } from '../verdicts/report/parts.js'
import { chaosKinds } from './definitions.js'
import { type ChaosObject, type ObjectPlan, planOf } from './experiment.js'

const namespacedFields = {
  plan: ['name', 'stage', 'seed', 'durationMs', 'settleMs', 'stableForMs', 'observeMs', 'steps', 'probes', 'clients', 'warnings'],
  // Not `when`: a trigger observes actors, or holds other users' requests.
  step: ['name', 'fault', 'atMs', 'forMs', 'everyMs', 'times', 'schedule', 'warnings'],
  fault: ['type', 'selector', 'mode', 'value'],
  probe: ['name', 'phases', 'everyMs', 'timeoutMs', 'tolerance', 'abort', 'strict', 'successThreshold', 'check'],
  check: ['type', 'service', 'port', 'from', 'path', 'status', 'pod', 'command', 'exitCode', 'exists', 'field', 'equals', 'condition'],
  client: ['name', 'model', 'command', 'pod', 'timeoutMs'],
  filters: [
    'labelSelectors',
    'expressionSelectors',
    'annotationSelectors',
    'fieldSelectors',
    'podPhaseSelectors',
    'nodes',
    'nodeSelectors',
    'role',
  ],
}

/** As in Chaos Mesh, selecting the pods of a namespace needs the right to create the object's kind there. */
type SelectRight = Omit<ResourceRight, 'namespace'>

const administrator = (field: string, to: string): RequiredRight => ({ type: 'administrator', field, to })
const access = (field: string, right: ResourceRight): RequiredRight => ({ type: 'resource', field, ...right })

function unlisted(path: string, value: object, listed: readonly string[]): RequiredRight[] {
  return Object.keys(value).flatMap((name) => (listed.includes(name) ? [] : administrator(`${path}.${name}`, 'set this field')))
}

/** Throws code 'InvalidPlan'. */
export function requiredRights(object: ChaosObject, { plan, writes, sources }: ObjectPlan = planOf(object)): RequiredRight[] {
  const kind = chaosKinds.find((one) => one.kind === object.kind)
  if (!kind) return [administrator('kind', `write a ${object.kind}`)]
  const select = { verb: 'create', group: kind.group, resource: kind.plural }
  return [
    ...unlisted('spec', plan, namespacedFields.plan),
    ...plan.steps.flatMap((step, i) => [
      ...faultRights(sources.get(step.name) ?? `spec.steps[${i}].fault`, step.fault, select),
      ...unlisted(sources.get(step.name) ?? `spec.steps[${i}]`, step, namespacedFields.step),
    ]),
    ...plan.probes.flatMap((probe, i) => [
      ...checkRights(`spec.probes[${i}].check`, probe.check),
      ...unlisted(`spec.probes[${i}].check`, probe.check, namespacedFields.check),
      ...unlisted(`spec.probes[${i}]`, probe, namespacedFields.probe),
    ]),
    ...(plan.clients ?? []).flatMap((client, i) => [
      client.pod ? exec(`spec.clients[${i}].pod`, client.pod) : administrator(`spec.clients[${i}]`, 'run a client on the host'),
      ...unlisted(`spec.clients[${i}]`, client, namespacedFields.client),
    ]),
    ...(writes ? ['create', 'patch', 'list', 'deletecollection'] : []).map((verb) =>
      access('spec.workload', { verb, group: '', resource: 'configmaps', namespace: 'default' }),
    ),
  ]
}

function faultRights(path: string, fault: Fault, select: SelectRight): RequiredRight[] {
  if (isOperation(fault)) return operationRights(path, fault, select)
  const parameters = faultCatalog[fault.type]?.rights ?? 'administrator'
  if (parameters === 'administrator' || !('selector' in fault))
    return [administrator(path, `inject the fault ${fault.type}, which is not limited to pods`)]
  const rights = selectorsOf(fault).flatMap(({ field, selector }) => [
    ...selectorRights(`${path}.${field}`, selector, select),
    ...(selector.role ? execInSelected(`${path}.${field}.role`, selector) : []),
  ])
  if (isFileFault(fault)) rights.push(...execInSelected(`${path}.selector`, fault.selector))
  if (fault.type === 'pod-stress' && (fault.stressors.memory?.oomScoreAdj ?? 0) < 0)
    rights.push(administrator(`${path}.stressors.memory.oomScoreAdj`, "protect a process from the host's OOM killer"))
  return [...rights, ...unlisted(path, fault, [...namespacedFields.fault, ...parameters])]
}

function operationRights(path: string, operation: Operation, select: SelectRight): RequiredRight[] {
  const { rights } = faultCatalog[operation.type]
  if (rights === 'administrator' || !('workload' in operation || 'command' in operation))
    return [administrator(path, `run the operation ${operation.type}`)]
  const others = unlisted(path, operation, ['type', 'timeout', ...rights])
  if (operation.type === 'command')
    return [operation.pod ? exec(`${path}.pod`, operation.pod) : administrator(path, 'run a command on the host'), ...others]
  const { workload, namespace = 'default' } = operation
  const [kind, name = ''] = workload.split('/')
  const subresource = operation.type === 'scale' && { subresource: 'scale' }
  return [
    access(`${path}.workload`, { verb: 'patch', group: 'apps', resource: `${kind}s`, ...subresource, namespace, name }),
    access(`${path}.namespace`, { ...select, namespace }),
    ...others,
  ]
}

/** Names become part of a URL that the controller requests. */
const plainName = /^[a-z0-9][-.a-z0-9]*$/

function selectorRights(path: string, { namespaces = [], pods = {}, ...filters }: PodSelector, select: SelectRight): RequiredRight[] {
  const inNamespace = (field: string, namespace: string, names: readonly string[] = []): RequiredRight => {
    const invalid = [namespace, ...names].find((name) => !plainName.test(name))
    if (invalid === undefined) return access(`${path}.${field}`, { ...select, namespace })
    return administrator(`${path}.${field}`, `select ${show(invalid)}, which is not a valid pod or namespace name`)
  }
  const rights = [
    ...Object.entries(pods).map(([namespace, names]) => inNamespace('pods', namespace, names)),
    ...[...new Set(namespaces)].map((namespace) => inNamespace('namespaces', namespace)),
  ]
  return [...(rights.length > 0 ? rights : [inNamespace('namespaces', 'default')]), ...unlisted(path, filters, namespacedFields.filters)]
}

const exec = (field: string, { namespace, name = '' }: PodRef): RequiredRight =>
  access(field, { verb: 'create', group: '', resource: 'pods', subresource: 'exec', namespace, name })

/** The right to run a command in each pod that the selector can match. */
function execInSelected(field: string, { namespaces = [], pods = {} }: PodSelector): RequiredRight[] {
  const named = Object.entries(pods).flatMap(([namespace, names]) => names.map((name) => exec(field, { namespace, name })))
  if (named.length > 0) return named
  return (namespaces.length > 0 ? [...new Set(namespaces)] : ['default']).map((namespace) => exec(field, { namespace }))
}

function checkRights(path: string, check: Check): RequiredRight[] {
  if (check.type === 'object') return [{ type: 'get', field: `${path}.path`, url: check.path }]
  if (check.type === 'exec') return [exec(`${path}.pod`, check.pod)]
  if (check.type !== 'http' && check.type !== 'tcp') return [administrator(`${path}.type`, `use a probe of type ${check.type}`)]
  if ('url' in check) return [administrator(`${path}.url`, 'send a request from the host')]
  const [namespace = '', name = ''] = check.service.split('/')
  return [
    access(`${path}.service`, { verb: 'get', group: '', resource: 'services', subresource: 'proxy', namespace, name }),
    ...(check.from ? [exec(`${path}.from`, check.from)] : []),
  ]
}
