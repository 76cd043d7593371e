/** Refuses the mistakes in Chaos Mesh resources that a user wrote. A harmless field that has no counterpart for actors is not one. */
import { nearest } from '../../base/nearest.js'
import { checkUnit, type Field, fieldsIn, isEmpty, isLimiting, refuseEmptyLimit } from '../plan/mistakes.js'
import { refusePlan, unlessInvalid } from '../plan/plan-reader.js'
import { planOfChaosMesh } from './chaos-mesh.js'

/** The fields of the supported experiments, at any depth (api/v1alpha1 in Chaos Mesh). */
const meshFields: readonly string[] = [
  ...['action', 'mode', 'value', 'selector', 'namespaces', 'duration', 'containerNames', 'gracePeriod'],
  ...['direction', 'target', 'device', 'targetDevice', 'externalTargets', 'correlation', 'delay', 'latency', 'jitter', 'reorder', 'gap'],
  ...['loss', 'duplicate', 'corrupt', 'bandwidth', 'rate'],
  ...['volumePath', 'path', 'methods', 'percent', 'errno', 'attr', 'mistake', 'timeOffset', 'clockIds'],
  ...['stressors', 'stressngStressors', 'cpu', 'memory', 'workers', 'load', 'size', 'oomScoreAdj', 'options'],
  ...['port', 'method', 'code', 'request_headers', 'response_headers', 'abort', 'replace', 'patch', 'body', 'queries', 'headers', 'tls'],
]

/** Throws code 'InvalidPlan'. What the parser refuses by itself is left to it. */
export function checkWrittenResources(documents: readonly unknown[]): void {
  for (const [i, document] of documents.entries())
    for (const field of fieldsIn(Object(document).spec, `documents[${i}].spec`)) {
      checkUnit(field)
      if (widensFault(field)) refuseEmptyLimit(field)
    }
  for (const path of unreadFields(documents)) {
    const name = path.slice(path.lastIndexOf('.') + 1)
    if (meshFields.includes(name)) continue
    const meant = nearest(name, meshFields)
    refusePlan(path, `is an unknown field${meant ? `; did you mean ${meant}?` : ''}`)
  }
}

/** Chaos Mesh defines an empty `namespaces` as the resource's own, and `selector: {}` as all of its pods. */
function widensFault({ name, value, parent }: Field): boolean {
  if (name === 'selector') return value === null
  if (!isLimiting(name) || !isEmpty(value)) return false
  if (name === 'containerNames') return parent['action'] !== 'pod-kill' && parent['action'] !== 'pod-failure'
  // Either of the two limits the traffic.
  if (name === 'target' || name === 'externalTargets')
    return isEmpty(parent['target'] ?? null) && isEmpty(parent['externalTargets'] ?? null)
  return true
}

/** The fields that the translation for actors did not use, if the resources can be translated. */
function unreadFields(documents: readonly unknown[]): string[] {
  const paths: string[] = []
  const plan = unlessInvalid(() => planOfChaosMesh(documents, { onUnread: (path) => paths.push(path) }))
  return plan ? paths : []
}
