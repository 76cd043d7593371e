/**
 * Manages the certificates of podCertificate projected volumes (pkg/kubelet/podcertificate). The kubelet generates a key and creates a
 * PodCertificateRequest. Once the certificate is issued, it requests the next one at beginRefreshAt. A denied or failed request is
 * permanent.
 *
 * The state advances each time the volume is set up or refreshed. Keys are held only in memory, so a restarted kubelet requests all
 * certificates again.
 */

import type { Versioned } from '../../../base/kubernetes-version.js'
import { pemOfDer } from '../../../base/pki/der.js'
import { pemBlocks } from '../../../base/pki/pem.js'
import type { Context } from '../../../kernel/context.js'
import { apiVersionOf } from '../../api/meta/object.js'
import { inRelease } from '../../api/meta/promoted.js'
import { parseTime } from '../../api/meta/time.js'
import { ConfigError } from '../../api/pods/config-error.js'
import type { PodCertificateRequest } from '../../api/types/certificates-v1beta1.js'
import type { Pod, PodCertificateProjection } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'
import type { EventRecorder } from '../../client/events.js'
import { podCertificateRequests, serviceAccounts } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import type { ObjectCache } from './object-cache.js'

/** Generates a key of a podCertificate keyType. Returns the key in PEM, and a PKCS #10 request without a subject in base64. */
export type CreatePodKey = (type: string) => Promise<{ readonly key: string; readonly request: string }>

/** A private key and its certificate chain, in PEM. */
export interface PodCredentials {
  readonly key: string
  readonly certificates: string
}

export interface PodCertificates {
  /**
   * Returns the current credentials of one projection, which the second argument identifies within the pod. Throws ConfigError if none are
   * issued yet or the request failed.
   */
  credentials(pod: Pod, state: string, projection: PodCertificateProjection): Promise<PodCredentials>
  /** The earliest time, on Clock.now(), from which a refresh of the volumes writes a request or an Event. Infinity if there is none. */
  nextRefreshAt(): number
  /** Drops a pod's credentials. */
  forget(uid: string): void
}

interface Parts {
  readonly context: Pick<Context, 'clock' | 'random'>
  readonly client: Client
  readonly objects: ObjectCache
  readonly recorder: EventRecorder
  /** Returns the Node, for its name and UID. */
  readonly node: () => { readonly metadata: { readonly name: string; readonly uid?: string | undefined } }
  readonly createKey: CreatePodKey
  readonly config: Versioned
}

/** The state of one podCertificate projection. */
interface ProjectionState {
  step?: Promise<void> | undefined
  pending?: { readonly key: string; readonly name: string } | undefined
  issued?: (PodCredentials & { readonly refreshAt: number; readonly notAfter: number }) | undefined
  failure?: string
  /** The reason of the last warning event about the certificate's age. */
  lastWarning?: string | undefined
}

/** The maximum random delay after beginRefreshAt, so that pods do not all refresh at once. */
const jitterMs = 5 * 60_000
/** A refresh that has not finished this long after it was due is overdue. */
const overdueMs = 10 * 60_000

export function createPodCertificates(parts: Parts): PodCertificates {
  const { clock } = parts.context
  const random = parts.context.random.fork('pod-certificates')
  const states = new Map<string, ProjectionState>()

  async function advance(pod: Pod, projection: PodCertificateProjection, state: ProjectionState): Promise<void> {
    const { pending, issued, failure } = state
    if (failure !== undefined) return
    const request = pending && (await getRequest(parts, pod, pending.name))
    if (pending && request) recordOutcome(pod, state, pending.key, request)
    else if (!issued || clock.now() >= issued.refreshAt) state.pending = await createRequest(parts, pod, projection)
    if (state.issued) warnIfStale(pod, state, state.issued)
  }

  function recordOutcome(pod: Pod, state: ProjectionState, key: string, { metadata, status = {} }: PodCertificateRequest): void {
    const { type, reason, message } = status.conditions?.find((one) => ['Issued', 'Denied', 'Failed'].includes(one.type)) ?? {}
    if (type === undefined) return
    state.pending = undefined
    if (type === 'Issued') {
      const certificates = pemBlocks(status.certificateChain ?? '').map(({ bytes }) => pemOfDer(bytes, 'CERTIFICATE'))
      const refreshAt = (parseTime(status.beginRefreshAt) ?? clock.now()) + random.between(0, jitterMs)
      state.issued = { key, certificates: certificates.join(''), refreshAt, notAfter: parseTime(status.notAfter) ?? refreshAt }
      return
    }
    const why = `reason=${JSON.stringify(reason)}`
    const outcome = type === 'Denied' ? 'was denied' : 'failed'
    const text = `PodCertificateRequest ${metadata.namespace}/${metadata.name} ${outcome}, ${why}, message=${JSON.stringify(message)}`
    parts.recorder.event(pod, 'Warning', type, text)
    state.failure = `PodCertificateRequest was permanently ${type.toLowerCase()}: ${why} message=${JSON.stringify(message)}`
  }

  function warnIfStale(pod: Pod, state: ProjectionState, { refreshAt, notAfter }: NonNullable<ProjectionState['issued']>): void {
    const now = clock.now()
    const isExpired = now > notAfter
    const reason = isExpired ? 'CertificateExpired' : now > refreshAt + overdueMs ? 'CertificateOverdueForRefresh' : undefined
    if (reason !== undefined && state.lastWarning !== reason)
      parts.recorder.event(pod, 'Warning', reason, isExpired ? 'PodCertificate expired' : 'PodCertificate refresh overdue')
    state.lastWarning = reason
  }

  return {
    async credentials(pod, at, projection) {
      const id = `${pod.metadata.uid}/${at}`
      const state = states.get(id) ?? {}
      states.set(id, state)
      state.step ??= advance(pod, projection, state).finally(() => {
        state.step = undefined
      })
      // If a refresh hits an error, keep serving the current certificate.
      await state.step.catch((error: unknown) => {
        if (!state.issued) throw error
      })
      if (state.failure !== undefined) throw new ConfigError(state.failure)
      if (!state.issued) throw new ConfigError('credential bundle is not issued yet')
      return state.issued
    },
    nextRefreshAt: () => Math.min(...[...states.values()].flatMap(({ issued, failure }) => (issued && !failure ? issued.refreshAt : []))),
    forget(uid) {
      for (const id of states.keys()) if (id.startsWith(`${uid}/`)) states.delete(id)
    },
  }
}

/** Returns undefined if the request has been deleted. */
async function getRequest({ client, config }: Parts, pod: Pod, name: string): Promise<PodCertificateRequest | undefined> {
  try {
    return await client.get(inRelease(podCertificateRequests, config), name, { namespace: pod.metadata.namespace ?? '' })
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

async function createRequest(
  { client, objects, node, createKey, config }: Parts,
  pod: Pod,
  projection: PodCertificateProjection,
): Promise<ProjectionState['pending']> {
  const { name: podName, namespace = '', uid: podUID = '' } = pod.metadata
  const serviceAccountName = pod.spec?.serviceAccountName ?? ''
  const account = await objects.get(serviceAccounts, namespace, serviceAccountName)
  if (!account) throw new ConfigError(`while fetching service account: serviceaccounts "${serviceAccountName}" not found`)
  const { signerName, keyType, maxExpirationSeconds, userAnnotations } = projection
  const { key, request } = await createKey(keyType)
  const resource = inRelease(podCertificateRequests, config)
  const { metadata } = await client.create(resource, {
    apiVersion: apiVersionOf(resource),
    kind: 'PodCertificateRequest',
    metadata: {
      namespace,
      generateName: 'req-',
      ownerReferences: [{ apiVersion: 'v1', kind: 'Pod', name: podName, uid: podUID }],
    },
    spec: {
      signerName,
      podName,
      podUID,
      serviceAccountName,
      serviceAccountUID: account.metadata.uid ?? '',
      nodeName: node().metadata.name,
      nodeUID: node().metadata.uid ?? '',
      maxExpirationSeconds,
      stubPKCS10Request: request,
      unverifiedUserAnnotations: userAnnotations,
    },
  })
  return { key, name: metadata.name }
}
