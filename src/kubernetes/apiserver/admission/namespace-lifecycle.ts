/**
 * NamespaceLifecycle: rejects creates in missing or terminating namespaces, and deletes of the system namespaces
 * (plugin/namespace/lifecycle/admission.go). Upstream checks a cache and narrows the race with timeouts. Here the write's transaction
 * compares the namespace's revision, so no object can be created after the deletion begins.
 */

import type { KubeObject } from '../../api/meta/object.js'
import { forbidden, notFound } from '../../api/meta/status.js'
import type { Attributes } from './attributes.js'
import { namespaceTerminating } from './namespace-errors.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const namespaces = { group: '', resource: 'namespaces' }
const immortal: ReadonlySet<string> = new Set(['default', 'kube-system', 'kube-public'])

export const namespaceLifecycle: AdmissionPlugin = {
  name: 'NamespaceLifecycle',
  admit(attributes, context) {
    const { operation, kind, namespace, name } = attributes
    const isNamespace = kind.group === '' && kind.plural === 'namespaces'
    if (operation === 'DELETE' && isNamespace && immortal.has(name)) throw forbidden(namespaces, name, 'this namespace may not be deleted')
    if (operation !== 'CREATE' || !kind.namespaced || namespace === '') return
    // An access review may name a namespace that does not exist.
    if (kind.plural === 'localsubjectaccessreviews') return
    return admitCreate(attributes, context)
  },
}

async function admitCreate({ kind, namespace, name, companions }: Attributes, context: AdmissionContext): Promise<void> {
  let found: KubeObject | undefined = context.lookup.get(namespaces, '', namespace)
  if (!found) {
    await context.lookup.refresh()
    found = context.lookup.get(namespaces, '', namespace)
  }
  if (!found) throw notFound(namespaces, namespace)
  if (found.metadata.deletionTimestamp || (found.status as { phase?: string } | undefined)?.phase === 'Terminating')
    throw namespaceTerminating(kind, namespace, name)
  const { key, revision } = context.rewrite(namespaces, found)
  companions.compare.push({ key, target: 'modRevision', is: '=', value: revision })
}
