/**
 * Signs the ConfigMap kube-public/cluster-info with every bootstrap token, so that a joining machine can use its token to verify the
 * cluster's identity (pkg/controller/bootstrap/bootstrapsigner.go).
 */

import { toBase64Url } from '../../../base/bytes.js'
import { semanticallyEqual } from '../../api/meta/equality.js'
import type { Secret } from '../../api/types/core-v1.js'
import { configMaps } from '../../client/resources.js'
import { ignoreNotFound } from '../../client/status-error.js'
import { tokenField, tokenLeftMs, watchBootstrapTokens } from '../framework/bootstrap-tokens.js'
import type { Controller } from '../framework/controller.js'
import type { ControllerCrypto } from '../framework/crypto.js'
import { bootstrapSignerDefinition } from './definition.js'

const namespace = 'kube-public'
const name = 'cluster-info'
const signaturePrefix = 'jws-kubeconfig-'

export const bootstrapSignerController: Controller = {
  name: bootstrapSignerDefinition.name,
  workers: 1,
  start(kit) {
    const infos = kit.watch(configMaps, { select: { namespace, fieldSelector: `metadata.name=${name}` } })
    const tokens = watchBootstrapTokens(kit)
    const enqueue = () => kit.queue.add(`${namespace}/${name}`)
    infos.addHandler({ add: enqueue, update: enqueue })
    tokens.addHandler({ add: enqueue, update: enqueue, delete: enqueue })
    return async (key, kit) => {
      const info = infos.cache.get(key)
      const kubeconfig = info?.data?.['kubeconfig']
      if (!info || kubeconfig === undefined) return undefined
      const signing = tokens.cache.list().filter((token) => maySign(token, kit.now()))
      const data = Object.fromEntries(Object.entries(info.data ?? {}).filter(([entry]) => !entry.startsWith(signaturePrefix)))
      for (const token of signing) {
        const id = tokenField(token, 'token-id')
        const secret = tokenField(token, 'token-secret')
        data[signaturePrefix + id] = detachedSignature(await kit.crypto(), kubeconfig, id, secret)
      }
      if (semanticallyEqual(data, info.data)) return undefined
      await kit.client.update(configMaps, { ...info, data }).catch(ignoreNotFound)
      return undefined
    }
  },
}

function maySign(token: Secret, now: number): boolean {
  const id = tokenField(token, 'token-id')
  const secret = tokenField(token, 'token-secret')
  const isWellFormed = /^[a-z0-9]{6}$/.test(id) && secret !== '' && token.metadata.name === `bootstrap-token-${id}`
  return isWellFormed && tokenField(token, 'usage-bootstrap-signing') === 'true' && tokenLeftMs(token, now) > 0
}

/** Returns a compact JWS (HS256) with detached content (RFC 7515, appendix F). */
export function detachedSignature(crypto: Pick<ControllerCrypto, 'authenticate'>, content: string, id: string, secret: string): string {
  const text = (value: string) => toBase64Url(new TextEncoder().encode(value))
  const header = text(JSON.stringify({ alg: 'HS256', kid: id }))
  return `${header}..${toBase64Url(crypto.authenticate(secret, `${header}.${text(content)}`))}`
}
