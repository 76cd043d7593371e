/**
 * ServiceAccount: assigns a Pod its service account, and mounts the token, the cluster CA and the namespace at the standard path
 * (plugin/pkg/admission/serviceaccount).
 */

import { cloneJson } from '../../../base/records.js'
import type { KubeObject } from '../../api/meta/object.js'
import type { Container, Pod, PodSpec, ServiceAccount, Volume } from '../../api/types/core-v1.js'
import { quoted } from '../../api/validation/go-text.js'
import type { Attributes } from './attributes.js'
import { forbiddenBy, isAbout, unsendableName } from './forbidden-by.js'
import type { AdmissionContext, AdmissionPlugin } from './plugin.js'

const accounts = { group: '', resource: 'serviceaccounts' }
const mountPath = '/var/run/secrets/kubernetes.io/serviceaccount'
const volumePrefix = 'kube-api-access-'
/** The token issuer recognizes this exact lifetime and extends it (authn/token-issuer.ts). */
const tokenSeconds = 3607
const mirrorAnnotation = 'kubernetes.io/config.mirror'

export const serviceAccount: AdmissionPlugin = {
  name: 'ServiceAccount',
  resources: ['pods'],
  admit(attributes, context) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'pods')) return
    const pod = attributes.object as Pod & KubeObject
    const { spec } = pod
    if (!spec) return
    if (pod.metadata.annotations?.[mirrorAnnotation] !== undefined) return refuseMirror(attributes, spec)
    spec.serviceAccountName ||= spec.serviceAccount || 'default'
    spec.serviceAccount = spec.serviceAccountName
    return admitPod(attributes, spec, context)
  },
  validate(attributes, context) {
    if (attributes.operation !== 'CREATE' || !isAbout(attributes, '', 'pods')) return
    const { spec, metadata } = attributes.object as Pod & KubeObject
    if (
      spec &&
      metadata.annotations?.[mirrorAnnotation] === undefined &&
      !context.lookup.get(accounts, attributes.namespace, spec.serviceAccountName ?? '')
    )
      throw noAccount(attributes, spec.serviceAccountName ?? '')
  },
}

async function admitPod(attributes: Attributes, spec: PodSpec, context: AdmissionContext): Promise<void> {
  const name = spec.serviceAccountName ?? ''
  let account = context.lookup.get<ServiceAccount>(accounts, attributes.namespace, name)
  if (!account) {
    await context.lookup.refresh()
    account = context.lookup.get<ServiceAccount>(accounts, attributes.namespace, name)
  }
  if (!account) throw noAccount(attributes, name)
  const { automountServiceAccountToken, imagePullSecrets } = account
  if (spec.automountServiceAccountToken ?? automountServiceAccountToken ?? true) mountToken(spec, context)
  if (!spec.imagePullSecrets?.length && imagePullSecrets?.length) spec.imagePullSecrets = cloneJson(imagePullSecrets)
}

function noAccount(attributes: Attributes, name: string): Error {
  const why = unsendableName(name) ?? `serviceaccount ${quoted(name)} not found`
  return forbiddenBy(attributes, `error looking up service account ${attributes.namespace}/${name}: ${why}`)
}

/** A mirror Pod has no service account. */
function refuseMirror(attributes: Attributes, { serviceAccountName, volumes = [] }: PodSpec): void {
  if (serviceAccountName) throw forbiddenBy(attributes, 'a mirror pod may not reference service accounts')
  if (volumes.some(({ secret }) => secret)) throw forbiddenBy(attributes, 'a mirror pod may not reference secrets')
  if (volumes.some(({ projected }) => projected?.sources?.some((source) => source.serviceAccountToken)))
    throw forbiddenBy(attributes, 'a mirror pod may not use ServiceAccountToken volume projections')
}

function mountToken(spec: PodSpec, context: AdmissionContext): void {
  const existing = spec.volumes?.find(({ name }) => name.startsWith(volumePrefix))
  const name = existing?.name ?? `${volumePrefix}${context.ids.suffix()}`
  let used = false
  const mount = (container: Container): void => {
    if (container.volumeMounts?.some((one) => one.mountPath === mountPath)) return
    container.volumeMounts = [...(container.volumeMounts ?? []), { name, readOnly: true, mountPath }]
    used = true
  }
  for (const container of spec.initContainers ?? []) mount(container)
  for (const container of spec.containers ?? []) mount(container)
  if (used && !existing) spec.volumes = [...(spec.volumes ?? []), tokenVolume(name)]
}

function tokenVolume(name: string): Volume {
  return {
    name,
    projected: {
      sources: [
        { serviceAccountToken: { expirationSeconds: tokenSeconds, path: 'token' } },
        { configMap: { name: 'kube-root-ca.crt', items: [{ key: 'ca.crt', path: 'ca.crt' }] } },
        { downwardAPI: { items: [{ path: 'namespace', fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.namespace' } }] } },
      ],
      defaultMode: 420,
    },
  }
}
