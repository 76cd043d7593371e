/** Leads from a template to its binding and Works, and back. */
import { type ResourceType, resourceType } from '../client/resources.js'
import { templateHash } from '../controllers/framework/template-hash.js'
import { groupOf, isBuiltinGroup } from './names.js'
import type { Manifest, Work } from './resources.js'

/** NAMESPACE/NAME-KIND, with a hash where that would be invalid, or ambiguous because the kind is a custom one. */
export function bindingKeyOf(template: Manifest): string {
  const { namespace, name } = template.metadata
  const group = groupOf(template)
  const plain = `${name}-${template.kind.toLowerCase()}`
  const safe = plain
    .replace(/[^a-z0-9]+/g, '-')
    .replace(/^-/, '')
    .slice(0, 170)
  const isUnique = safe === plain && isBuiltinGroup(group)
  return `${namespace}/${isUnique ? plain : `${safe}-${templateHash([group, plain], undefined)}`}`
}

export const manifestOf = (work: Work): Manifest => work.spec.workload.manifests[0]

export const resourceOf = (work: Work): ResourceType<Manifest> =>
  resourceType(manifestOf(work).apiVersion, work.spec.template.resource, manifestOf(work).kind)

/** A namespace has no dot in its name, so different bindings give different names. */
export const workNameOf = (template: Manifest): string => bindingKeyOf(template).replace('/', '.')
