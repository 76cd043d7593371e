/**
 * Issues and caches pod-bound service account tokens through TokenRequest. A token is renewed after 80% of its lifetime or 24 hours,
 * whichever comes first (pkg/kubelet/token/token_manager.go). It is also renewed when the clock is set back to before it became valid.
 */

import type { Clock } from '../../../base/clock.js'
import { parseTime } from '../../api/meta/time.js'
import type { Pod } from '../../api/types/core-v1.js'
import type { Client } from '../../client/client.js'

interface IssuedToken {
  readonly token: string
  readonly expirationTimestamp: string | undefined
}

export interface TokenSource {
  issue(pod: Pod, request: { readonly audience: string | undefined; readonly expirationSeconds: number }): Promise<IssuedToken>
  /** Drops a pod's cached tokens. */
  forget(uid: string): void
}

const maxAgeMs = 24 * 3_600_000

export function createTokenSource(client: Client, clock: Clock): TokenSource {
  const tokens = new Map<string, { issued: IssuedToken; issuedAt: number; renewAt: number }>()
  return {
    async issue(pod, { audience, expirationSeconds }) {
      const { name, namespace = '', uid = '' } = pod.metadata
      const account = pod.spec?.serviceAccountName || 'default'
      const key = `${uid}/${audience ?? ''}/${expirationSeconds}`
      const known = tokens.get(key)
      if (known && clock.now() >= known.issuedAt && clock.now() < known.renewAt) return known.issued
      const body = {
        apiVersion: 'authentication.k8s.io/v1',
        kind: 'TokenRequest',
        metadata: {},
        spec: { audiences: audience ? [audience] : [], expirationSeconds, boundObjectRef: { apiVersion: 'v1', kind: 'Pod', name, uid } },
      }
      const path = `/api/v1/namespaces/${encodeURIComponent(namespace)}/serviceaccounts/${encodeURIComponent(account)}/token`
      const response = (await client.raw({
        method: 'POST',
        path,
        headers: { 'content-type': 'application/json' },
        body: new TextEncoder().encode(JSON.stringify(body)),
      })) as {
        status?: { token?: string; expirationTimestamp?: string }
      }
      const issued = { token: response.status?.token ?? '', expirationTimestamp: response.status?.expirationTimestamp }
      const now = clock.now()
      const expires = parseTime(response.status?.expirationTimestamp ?? '') ?? now + expirationSeconds * 1000
      tokens.set(key, { issued, issuedAt: now, renewAt: Math.min(now + (expires - now) * 0.8, now + maxAgeMs) })
      return issued
    },
    forget(uid) {
      for (const key of tokens.keys()) if (key.startsWith(`${uid}/`)) tokens.delete(key)
    },
  }
}
