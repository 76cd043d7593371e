/**
 * The ServiceAccount token controller (pkg/controller/serviceaccount/tokens_controller.go) populates Secrets of type
 * kubernetes.io/service-account-token, and deletes them when their ServiceAccount is deleted. It has no signing key. It requests a token
 * with the maximum lifetime, bound to the Secret so that deleting the Secret revokes it.
 */

import type { Secret, ServiceAccount } from '../../api/types/core-v1.js'
import type { ApiObject } from '../../client/resources.js'
import { configMaps, keyOf, resourceType, secrets as secretsResource, serviceAccounts } from '../../client/resources.js'
import { isNotFound } from '../../client/status-error.js'
import { type Controller, type ControllerKit, enqueueSelf } from '../framework/controller.js'
import { deleteDependent } from '../framework/dependents.js'
import { getUncached } from '../framework/uncached.js'
import { serviceAccountTokenDefinition } from './definition.js'

const tokenType = 'kubernetes.io/service-account-token'
const accountAnnotation = 'kubernetes.io/service-account.name'
const accountUidAnnotation = 'kubernetes.io/service-account.uid'
/** The maximum expirationSeconds of a TokenRequest. */
const tokenSecondsMax = 2 ** 32
const caRetryMs = 1000

interface TokenRequest extends ApiObject {
  spec: {
    audiences: string[]
    expirationSeconds: number
    boundObjectRef: { kind: string; apiVersion: string; name: string; uid: string | undefined }
  }
  status?: { token?: string }
}

const tokenRequests = resourceType<TokenRequest>('v1', 'serviceaccounts', 'TokenRequest')

export const serviceAccountTokenController: Controller = {
  name: serviceAccountTokenDefinition.name,
  component: 'serviceaccount-token-controller',
  start(kit) {
    const accounts = kit.watch(serviceAccounts)
    const secrets = kit.watch(secretsResource, {
      select: { fieldSelector: `type=${tokenType}` },
      indexes: { account: ({ metadata }) => [`${metadata.namespace}/${metadata.annotations?.[accountAnnotation]}`] },
    })
    /** Deleted Secrets that their account may still list. */
    const deleted = new Map<string, Secret>()
    secrets.addHandler({ delete: (secret) => void deleted.set(keyOf(secret), secret) })
    secrets.addHandler(enqueueSelf(kit.queue))
    const enqueueSecrets = (account: ApiObject) => {
      for (const secret of secrets.cache.byIndex('account', keyOf(account))) kit.queue.add(keyOf(secret))
    }
    accounts.addHandler({ add: enqueueSecrets, delete: enqueueSecrets })
    let rootCa = kit.settings.rootCa

    return async (key, kit) => {
      const secret = secrets.cache.get(key)
      const former = deleted.get(key)
      if (former && !secret) await removeReference(kit, former)
      deleted.delete(key)
      const name = secret?.metadata.annotations?.[accountAnnotation]
      if (!secret || secret.type !== tokenType || !name || secret.metadata.deletionTimestamp) {
        if (!secret) kit.writes.forget(key)
        return undefined
      }
      const { namespace = '' } = secret.metadata
      const accountUid = secret.metadata.annotations?.[accountUidAnnotation]
      const cached = accounts.cache.get(`${namespace}/${name}`)
      const account =
        cached && (!accountUid || accountUid === cached.metadata.uid)
          ? cached
          : await getUncached(kit, key, serviceAccounts, { namespace, name, uid: accountUid })
      if (!account) {
        await deleteDependent(kit, key, secrets, secret)
        return undefined
      }
      rootCa ??= await findCa(kit, namespace)
      if (rootCa === undefined) return { requeueAfterMs: caRetryMs }
      const data = { 'ca.crt': btoa(rootCa), namespace: secret.data?.namespace || btoa(namespace), token: secret.data?.token ?? '' }
      const filled = data.token !== '' && secret.data?.['ca.crt'] === data['ca.crt'] && secret.data.namespace === data.namespace
      if (filled && accountUid) return undefined
      if (data.token === '') data.token = btoa(await requestToken(kit, secret, name))
      const annotations = { ...secret.metadata.annotations, [accountUidAnnotation]: account.metadata.uid ?? '' }
      const next: Secret = { ...secret, metadata: { ...secret.metadata, annotations }, data: { ...secret.data, ...data } }
      kit.writes.wrote(key, secrets, await kit.client.update(secretsResource, next))
      return undefined
    }
  },
}

async function findAccount({ client }: ControllerKit, namespace: string, name: string): Promise<ServiceAccount | undefined> {
  try {
    return await client.get(serviceAccounts, name, { namespace })
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

async function removeReference(kit: ControllerKit, { metadata: { name, namespace = '', annotations = {} } }: Secret): Promise<void> {
  const account = await findAccount(kit, namespace, annotations[accountAnnotation] ?? '')
  const uid = annotations[accountUidAnnotation]
  if (!account?.secrets?.some((one) => one.name === name) || (uid && uid !== account.metadata.uid)) return
  await kit.client.update(serviceAccounts, { ...account, secrets: account.secrets.filter((one) => one.name !== name) })
}

async function findCa({ client }: ControllerKit, namespace: string): Promise<string | undefined> {
  try {
    return (await client.get(configMaps, 'kube-root-ca.crt', { namespace })).data?.['ca.crt']
  } catch (error) {
    if (isNotFound(error)) return undefined
    throw error
  }
}

async function requestToken({ client }: ControllerKit, secret: Secret, account: string): Promise<string> {
  const { name, namespace = '', uid } = secret.metadata
  const request: TokenRequest = {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: { name: account, namespace },
    spec: { audiences: [], expirationSeconds: tokenSecondsMax, boundObjectRef: { kind: 'Secret', apiVersion: 'v1', name, uid } },
  }
  const { status } = await client.create(tokenRequests, request, { namespace, name: account, subresource: 'token' })
  return status?.token ?? ''
}
