/** Renders a template for one member. */

import { messageOf } from '../../base/errors.js'
import { put } from '../../base/records.js'
import { applyJsonPatch } from '../api/patch/json-patch.js'
import { podSpecOf, portableCopy } from './interpreter.js'
import type { ImageOverrider, Manifest, MemberCluster, OverridePolicy, Overriders } from './resources.js'
import { matchesCluster } from './selection.js'

const identityOf = ({ apiVersion, kind, metadata }: Partial<Manifest>): string =>
  JSON.stringify([apiVersion, kind, metadata?.namespace, metadata?.name])

/** Throws an error that names the policy if an override cannot be applied. */
export function render(
  template: Manifest,
  replicas: number | undefined,
  cluster: MemberCluster,
  policies: readonly OverridePolicy[],
): Manifest {
  let object = portableCopy(template)
  if (replicas !== undefined) object.spec = { ...object.spec, replicas }
  for (const { metadata, spec } of policies)
    try {
      for (const { targetCluster, overriders } of spec.overrideRules ?? [])
        if (matchesCluster(cluster, targetCluster)) object = override(object, overriders)
      // Otherwise a policy could write outside its namespace.
      if (identityOf(object) !== identityOf(template)) throw new Error('apiVersion, kind, namespace and name cannot be overridden')
    } catch (error) {
      throw new Error(`OverridePolicy ${metadata.name}: ${messageOf(error)}`)
    }
  return object
}

/** In Karmada's order. It changes `object`. */
function override(object: Manifest, overriders: Overriders): Manifest {
  const containers = podSpecOf(object)?.containers ?? []
  for (const overrider of overriders.imageOverrider ?? [])
    for (const container of containers) container.image = overrideImage(container.image ?? '', overrider)
  for (const field of ['command', 'args'] as const)
    for (const { containerName, operator, value } of overriders[`${field}Overrider`] ?? [])
      for (const container of containers.filter(({ name }) => name === containerName)) {
        const words = container[field] ?? []
        container[field] = operator === 'add' ? [...words, ...value] : words.filter((word) => !value.includes(word))
      }
  for (const field of ['labels', 'annotations'] as const)
    object.metadata[field] = overrideMap({ ...object.metadata[field] }, overriders[`${field}Overrider`])
  return (overriders.plaintext ?? []).reduce((patched, { operator: op, ...rest }) => {
    try {
      return applyJsonPatch(patched, [{ op, ...structuredClone(rest) }]) as Manifest
    } catch {
      throw new Error(`cannot ${op} ${rest.path}: the path or the value is missing`)
    }
  }, object)
}

function overrideMap(map: Record<string, string>, overriders: Overriders['labelsOverrider'] = []): Record<string, string> {
  for (const { operator, value } of overriders)
    for (const [key, text] of Object.entries(value))
      if (operator === 'remove') delete map[key]
      else if (operator === 'add' || Object.hasOwn(map, key)) put(map, key, text)
  return map
}

/** An image is [REGISTRY/]REPOSITORY[:TAG][@DIGEST]. A digest would pin the old image, so it goes when the tag changes. */
export function overrideImage(image: string, { component, operator, value = '' }: ImageOverrider): string {
  const [name = '', digest] = image.split('@')
  const [first = '', ...path] = name.split('/')
  const hasRegistry = path.length > 0 && /[.:]|^localhost$/.test(first)
  const [Repository = '', Tag = ''] = (hasRegistry ? path.join('/') : name).split(':')
  const parts = { Registry: hasRegistry ? first : '', Repository, Tag }
  parts[component] = { add: parts[component] + value, replace: value, remove: '' }[operator]
  const tag = parts.Tag && `${parts.Tag.includes(':') ? '@' : ':'}${parts.Tag}`
  return `${parts.Registry && `${parts.Registry}/`}${parts.Repository}${tag}${digest && component !== 'Tag' ? `@${digest}` : ''}`
}
