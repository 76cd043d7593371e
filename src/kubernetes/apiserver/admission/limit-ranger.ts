/**
 * LimitRanger: applies a namespace's default requests and limits, and enforces its bounds on containers, Pods and claims
 * (plugin/pkg/admission/limitranger).
 */

import { getOwn } from '../../../base/records.js'
import type { KubeObject } from '../../api/meta/object.js'
import { Quantity } from '../../api/meta/quantity.js'
import { tooLarge } from '../../api/meta/status.js'
import { type Amounts, amountsOf, podAmounts } from '../../api/quota/pod-amounts.js'
import type { Container, LimitRange, LimitRangeItem, PersistentVolumeClaim, Pod } from '../../api/types/core-v1.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy, isAbout } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const ranges = { group: '', resource: 'limitranges' }
const annotation = 'kubernetes.io/limit-ranger'
/** Each container is checked against each bound, and gets each default. No store holds a Pod with more defaults than this. */
const errorsMax = 1_000
const defaultsMax = 400_000

export const limitRanger: AdmissionPlugin = {
  name: 'LimitRanger',
  resources: ['pods', 'persistentvolumeclaims'],
  admit(attributes, context) {
    if (!setsPodResources(attributes)) return
    for (const item of itemsOf(attributes, context)) if (item.type === 'Container') setDefaults(attributes.object as Pod & KubeObject, item)
  },
  validate(attributes, context) {
    const { operation, object } = attributes
    if (operation !== 'CREATE' && operation !== 'UPDATE') return
    const isPod = setsPodResources(attributes)
    if (!isPod && !isAbout(attributes, '', 'persistentvolumeclaims')) return
    for (const items of perRange(attributes, context)) {
      const errors = items.flatMap((item) =>
        isPod ? podErrors(object as Pod & KubeObject, item) : claimErrors(object as PersistentVolumeClaim & KubeObject, item),
      )
      const texts = [...new Set(errors)]
      if (texts.length > 0) throw forbiddenBy(attributes, texts.length === 1 ? (texts[0] as string) : `[${texts.join(', ')}]`)
    }
  },
}

function setsPodResources({ kind, operation, subresource }: Attributes): boolean {
  return kind.group === '' && kind.plural === 'pods' && (subresource === 'resize' || (subresource === '' && operation === 'CREATE'))
}

function perRange({ namespace }: Attributes, context: AdmissionContext): LimitRangeItem[][] {
  return context.lookup
    .list<LimitRange>(ranges, namespace)
    .filter(({ metadata }) => !metadata.deletionTimestamp)
    .map(({ spec }) => spec?.limits ?? [])
}
function itemsOf(attributes: Attributes, context: AdmissionContext): LimitRangeItem[] {
  return perRange(attributes, context).flat()
}

function setDefaults(pod: Pod & KubeObject, item: LimitRangeItem): void {
  const containers = (pod.spec?.containers?.length ?? 0) + (pod.spec?.initContainers?.length ?? 0)
  const defaults = Object.keys(item.default ?? {}).length + Object.keys(item.defaultRequest ?? {}).length
  if (containers * defaults > defaultsMax) throw tooLarge(`a LimitRange would set ${defaults} defaults on each of ${containers} containers`)
  const notes = [
    ...(pod.spec?.containers ?? []).flatMap((container) => setContainerDefaults(container, item, 'container')),
    ...(pod.spec?.initContainers ?? []).flatMap((container) => setContainerDefaults(container, item, 'init container')),
  ]
  if (notes.length > 0)
    pod.metadata.annotations = { ...pod.metadata.annotations, [annotation]: `LimitRanger plugin set: ${notes.join('; ')}` }
}

function setContainerDefaults(
  container: Container,
  { defaultRequest = {}, default: defaultLimit = {} }: LimitRangeItem,
  what: string,
): string[] {
  const fill = (list: 'requests' | 'limits', defaults: Readonly<Record<string, string>>): string[] => {
    const missing = Object.keys(defaults)
      .filter((name) => getOwn(container.resources?.[list], name) === undefined)
      .sort()
    if (missing.length === 0) return []
    const filled = Object.fromEntries(missing.map((name) => [name, getOwn(defaults, name) as string]))
    container.resources = { ...container.resources, [list]: { ...container.resources?.[list], ...filled } }
    return [`${missing.join(', ')} ${list.slice(0, -1)} for ${what} ${container.name}`]
  }
  return [...fill('requests', defaultRequest), ...fill('limits', defaultLimit)]
}

interface Measured {
  readonly requests: Amounts
  readonly limits: Amounts
}

function podErrors({ spec }: Pod, item: LimitRangeItem): string[] {
  if (!spec) return []
  if (item.type === 'Pod') return errorsOf({ requests: podAmounts(spec, 'requests'), limits: podAmounts(spec, 'limits') }, item)
  if (item.type !== 'Container') return []
  const containers = [...spec.containers, ...(spec.initContainers ?? [])]
  let errors: string[] = []
  for (const container of containers) {
    const found = errorsOf({ requests: amountsOf(container, 'requests'), limits: amountsOf(container, 'limits') }, item)
    if (found.length > 0) errors = errors.concat(found)
    if (errors.length > errorsMax) break
  }
  return errors
}

function errorsOf(measured: Measured, { type, min = {}, max = {}, maxLimitRequestRatio = {} }: LimitRangeItem): string[] {
  return [
    ...Object.entries(min).flatMap(([name, bound]) => minErrors(measured, `minimum ${name} usage per ${type} is`, name, bound)),
    ...Object.entries(max).flatMap(([name, bound]) => maxErrors(measured, `maximum ${name} usage per ${type} is`, name, bound)),
    ...Object.entries(maxLimitRequestRatio).flatMap(([name, bound]) =>
      ratioErrors(measured, `${name} max limit to request ratio per ${type} is`, name, bound),
    ),
  ]
}

function minErrors({ requests, limits }: Measured, label: string, name: string, bound: string): string[] {
  const least = Quantity.parse(bound)
  const request = requests.get(name)
  const limit = limits.get(name)
  if (!request) return [`${label} ${least}.  No request is specified`]
  if (request.cmp(least) < 0) return [`${label} ${least}, but request is ${request}`]
  return limit && limit.cmp(least) < 0 ? [`${label} ${least}, but limit is ${limit}`] : []
}

function maxErrors({ requests, limits }: Measured, label: string, name: string, bound: string): string[] {
  const most = Quantity.parse(bound)
  const request = requests.get(name)
  const limit = limits.get(name)
  if (!limit) return [`${label} ${most}.  No limit is specified`]
  if (limit.cmp(most) > 0) return [`${label} ${most}, but limit is ${limit}`]
  return request && request.cmp(most) > 0 ? [`${label} ${most}, but request is ${request}`] : []
}

function ratioErrors({ requests, limits }: Measured, label: string, name: string, bound: string): string[] {
  const most = Quantity.parse(bound)
  const request = requests.get(name)
  const limit = limits.get(name)
  if (!request || request.isZero()) return [`${label} ${most}, but no request is specified or request is 0`]
  if (!limit || limit.isZero()) return [`${label} ${most}, but no limit is specified or limit is 0`]
  const ratio = limit.toNumber() / request.toNumber()
  return ratio > most.toNumber() ? [`${label} ${most}, but provided ratio is ${ratio.toFixed(6)}`] : []
}

function claimErrors({ spec }: PersistentVolumeClaim, { type, min = {}, max = {} }: LimitRangeItem): string[] {
  if (type !== 'PersistentVolumeClaim') return []
  const requests = new Map(Object.entries(spec?.resources?.requests ?? {}).map(([name, amount]) => [name, Quantity.parse(amount)]))
  const check = (name: string, bound: string, label: 'minimum' | 'maximum'): string[] => {
    const limit = Quantity.parse(bound)
    const request = requests.get(name)
    const text = `${label} ${name} usage per ${type} is ${limit}`
    if (!request) return [`${text}.  No request is specified`]
    return (label === 'minimum' ? request.cmp(limit) < 0 : request.cmp(limit) > 0) ? [`${text}, but request is ${request}`] : []
  }
  return [
    ...Object.entries(min).flatMap(([name, bound]) => check(name, bound, 'minimum')),
    ...Object.entries(max).flatMap(([name, bound]) => check(name, bound, 'maximum')),
  ]
}
