/** Parses the parameters of operations that name workloads and objects. */
import type { KubeObject } from '../../kubernetes/api/meta/object.js'
import { PlanReader, refusePlan } from '../plan/plan-reader.js'
import { show } from '../verdicts/report/parts.js'

const manifestsMax = 1_000

/** Throws 'InvalidPlan' if too many objects have been read for the `apply` step with this index. */
export function checkManifestCount(step: number, found: number): void {
  if (found > manifestsMax)
    refusePlan(`steps[${step}].fault.manifests`, `has ${found} or more objects, but needs from 1 to ${manifestsMax}`)
}

const shortNames = { deployment: 'deploy', statefulset: 'sts', daemonset: 'ds' }

/** Accepts kubectl's spellings, and returns the form `deployment/web`. */
export function parseWorkload(reader: PlanReader, field: string): string {
  const text = reader.text(field)
  const [, given = '', name] = /^([A-Za-z]+)(?:\.apps)?\/([a-z0-9][-.a-z0-9]*)$/.exec(text) ?? []
  const [kind] = Object.entries(shortNames).find(([long, short]) => [long, `${long}s`, short].includes(given.toLowerCase())) ?? []
  if (!kind) refusePlan(reader.at(field), `is ${show(text)}, but must be deployment/NAME, statefulset/NAME or daemonset/NAME`)
  if (kind === 'daemonset' && reader.take('type') === 'scale') refusePlan(reader.at(field), 'is a DaemonSet, which cannot be scaled')
  return `${kind}/${name}`
}

/** A string is a path, which the command line replaces with its objects. */
export function parseManifests(reader: PlanReader, field: string): readonly KubeObject[] | string {
  if (typeof reader.required(field) === 'string') return reader.text(field)
  const objects = reader.list(field)
  if (objects.length === 0 || objects.length > manifestsMax)
    refusePlan(reader.at(field), `has ${objects.length} objects, but needs from 1 to ${manifestsMax}`)
  for (const [i, value] of objects.entries()) {
    const object = new PlanReader(value, `${reader.at(field)}[${i}]`)
    for (const name of ['apiVersion', 'kind']) object.text(name)
    object.object('metadata').text('name')
  }
  return objects as readonly KubeObject[]
}
