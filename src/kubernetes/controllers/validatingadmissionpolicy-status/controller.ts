/**
 * Type-checks a ValidatingAdmissionPolicy's expressions against the kinds that it matches, and reports warnings in its status
 * (pkg/controller/validatingadmissionpolicystatus). The schemas come from the API server's OpenAPI v3 documents.
 */

import { minorOf } from '../../../base/kubernetes-version.js'
import { type CheckedKind, checkedKind, type PublishedSchemas, typeWarnings } from '../../api/cel/type-check.js'
import { apiVersionOf, type GroupVersionKind } from '../../api/meta/object.js'
import type { ValidatingAdmissionPolicy, ValidatingAdmissionPolicySpec } from '../../api/types/admissionregistration-v1.js'
import type { Client } from '../../client/client.js'
import { discover } from '../../client/discovery.js'
import { validatingAdmissionPolicies } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { policyStatusDefinition } from './definition.js'

const { name } = policyStatusDefinition
const kindsMax = 10

export const policyStatusController: Controller = {
  name,
  start(kit) {
    const policies = kit.watch(validatingAdmissionPolicies)
    policies.addHandler(enqueueSelf(kit.queue))
    return async (key, kit) => {
      const policy = policies.cache.get(key)
      const generation = policy?.metadata.generation ?? 0
      if (!policy || generation <= (policy.status?.observedGeneration ?? 0)) return undefined
      const expressionWarnings = await check(policy, kit)
      const { apiVersion, kind } = policy
      const status = { observedGeneration: generation, typeChecking: expressionWarnings.length > 0 ? { expressionWarnings } : {} }
      const apply = (fieldManager: string, fields: object): Promise<ValidatingAdmissionPolicy> => {
        const applied = { apiVersion, kind, metadata: { name: key }, ...fields } as ValidatingAdmissionPolicy
        return kit.client.apply(validatingAdmissionPolicies, applied, { subresource: 'status', fieldManager, force: true })
      }
      // Troupe 0.2 applied under the controller's name, and warnings stay until the manager that owns them gives them up.
      if (expressionWarnings.length === 0 && policy.status?.typeChecking?.expressionWarnings) await apply(name, {})
      const written = await apply('validatingadmissionpolicy-status', { status })
      kit.writes.wrote(key, policies, written)
      return undefined
    }
  },
}

async function check({ spec = {} }: ValidatingAdmissionPolicy, { client, settings }: ControllerKit) {
  const published = new Map<string, Promise<PublishedSchemas>>()
  const find = async (gvk: GroupVersionKind): Promise<CheckedKind | undefined> => {
    const document = pathOf(gvk)
    const known = published.get(document) ?? schemasAt(client, `/openapi/v3${document}`)
    published.set(document, known)
    return checkedKind(gvk, await known)
  }
  const kinds: CheckedKind[] = []
  for (const gvk of await kindsOf(spec, client)) {
    const kind = await find(gvk)
    if (kind) kinds.push(kind)
  }
  const { apiVersion = '', kind = '' } = spec.paramKind ?? {}
  const [version = '', group = ''] = apiVersion.split('/').reverse()
  const params = spec.paramKind && (await find({ group, version, kind }))
  // Before 1.36, `params` is not declared if its kind has no schema.
  return typeWarnings(params || minorOf(settings.kubernetesVersion) >= 36 ? spec : { ...spec, paramKind: undefined }, kinds, params)
}

const pathOf = ({ group, version }: { readonly group: string; readonly version: string }): string =>
  group === '' ? `/api/${version}` : `/apis/${group}/${version}`

async function schemasAt(client: Client, path: string): Promise<PublishedSchemas> {
  const document = await read<{ readonly components?: { readonly schemas?: PublishedSchemas } }>(client, path)
  return document?.components?.schemas ?? {}
}

/** Gets a JSON document from the API server. Returns undefined for a 404. */
async function read<T>(client: Client, path: string): Promise<T | undefined> {
  try {
    return (await client.raw({ method: 'GET', path, headers: { accept: 'application/json' } })) as T
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

/** Returns the kinds that the policy matches, sorted, and at most `kindsMax`. Wildcards are skipped. */
async function kindsOf({ matchConstraints }: ValidatingAdmissionPolicySpec, client: Client): Promise<GroupVersionKind[]> {
  const found = new Map<string, GroupVersionKind>()
  const { allVersions } = await discover(client)
  for (const { apiGroups = [], apiVersions = [], resources = [] } of matchConstraints?.resourceRules ?? []) {
    if ([...apiGroups, ...apiVersions].some((one) => one.includes('*'))) continue
    const groups = new Set(apiGroups)
    const versions = new Set(apiVersions)
    const wanted = new Set(resources)
    for (const { group, version, resource, kind } of allVersions)
      if (groups.has(group) && versions.has(version) && wanted.has(resource))
        found.set(`${apiVersionOf({ group, version })} ${kind}`, { group, version, kind })
  }
  const order = (a: string, b: string): number => (a < b ? -1 : a > b ? 1 : 0)
  return [...found.values()]
    .sort((a, b) => order(a.group, b.group) || order(a.version, b.version) || order(a.kind, b.kind))
    .slice(0, kindsMax)
}
