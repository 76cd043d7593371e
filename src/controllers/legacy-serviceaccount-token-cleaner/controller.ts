/**
 * Service-account tokens in Secrets that were made by themselves and that nobody has used for a year: first they are
 * marked as invalid, and after another year they go (pkg/controller/serviceaccount/legacy_serviceaccount_token_cleaner.go).
 * It sweeps at start and then once a day, and caches nothing.
 */
import { invalidSinceLabel, lastUsedLabel, trackingConfigMap } from '../../api/meta/secret-tokens.js'
import type { Pod, Secret, ServiceAccount, Volume } from '../../api/types/core-v1.js'
import { configMaps, pods, secrets, serviceAccounts } from '../../client/resources.js'
import { ignoreNotFound, isNotFound } from '../../client/status-error.js'
import { formatTime, parseTime } from '../../client/time.js'
import type { Controller, ControllerKit } from '../framework/controller.js'

const dayMs = 24 * 3_600_000
const unusedUsualMs = 365 * dayMs
const sweep = 'sweep'

const isDate = (text = ''): boolean => /^\d{4}-\d\d-\d\d$/.test(text)

export const legacyTokenCleanerController: Controller = {
  name: 'legacy-serviceaccount-token-cleaner-controller',
  workers: 1,
  start(kit) {
    kit.queue.add(sweep)
    const unusedMs = kit.settings.legacyTokenUnusedMs ?? unusedUsualMs
    return async () => {
      if ((await trackedForMs(kit)) >= unusedMs) await clean(kit, unusedMs)
      return { againAfterMs: dayMs }
    }
  },
}

/** Milliseconds for which it has been written down when a token is used; the day it began does not count. */
async function trackedForMs({ client, now }: ControllerKit): Promise<number> {
  try {
    const tracking = await client.get(configMaps, trackingConfigMap, { namespace: 'kube-system' })
    const since = parseTime(`${tracking.data?.['since']}T00:00:00Z`)
    return since ? now() - since - dayMs : 0
  } catch (error) {
    if (isNotFound(error)) return 0
    throw error
  }
}

async function clean(kit: ControllerKit, unusedMs: number): Promise<void> {
  const { client, now } = kit
  const { items } = await client.list(secrets, { fieldSelector: 'type=kubernetes.io/service-account-token' })
  const limit = now() - unusedMs
  const day = (ms: number) => formatTime(ms).slice(0, 10)
  for (const secret of items) {
    const { namespace = '', name, uid, resourceVersion, creationTimestamp, deletionTimestamp, labels = {} } = secret.metadata
    const lastUsed = labels[lastUsedLabel]
    if (deletionTimestamp || (parseTime(creationTimestamp) ?? now()) >= limit) continue
    if (lastUsed !== undefined && (!isDate(lastUsed) || lastUsed >= day(limit))) continue
    if (!(await isForgotten(kit, secret))) continue
    const invalidSince = isDate(labels[invalidSinceLabel]) ? labels[invalidSinceLabel] : undefined
    if (invalidSince && invalidSince >= day(limit)) continue
    const step = invalidSince
      ? client.delete(secrets, name, { namespace, preconditions: resourceVersion ? { resourceVersion } : {} })
      : client.patch(secrets, name, 'merge', { metadata: { uid, labels: { [invalidSinceLabel]: day(now()) } } }, { namespace })
    await step.catch(ignoreNotFound)
  }
}

/** Made for its account, which names it, and mounted by no Pod. */
async function isForgotten({ client }: ControllerKit, { metadata }: Secret): Promise<boolean> {
  const { namespace = '', name, annotations = {} } = metadata
  const account = await client
    .get(serviceAccounts, annotations['kubernetes.io/service-account.name'] ?? '', { namespace })
    .catch((error): ServiceAccount | undefined => {
      if (isNotFound(error)) return undefined
      throw error
    })
  const uid = annotations['kubernetes.io/service-account.uid']
  if (!account?.secrets?.some((one) => one.name === name) || (uid && uid !== account.metadata.uid)) return false
  const { items } = await client.list(pods, { namespace })
  return !items.some((pod) => names(pod, name))
}

function secretNamesOf(volume: Volume): (string | undefined)[] {
  const { cephfs, cinder, flexVolume, iscsi, rbd, scaleIO, storageos } = volume
  return [
    volume.secret?.secretName,
    volume.azureFile?.secretName,
    volume.csi?.nodePublishSecretRef?.name,
    ...(volume.projected?.sources ?? []).map(({ secret }) => secret?.name),
    ...[cephfs, cinder, flexVolume, iscsi, rbd, scaleIO, storageos].map((source) => source?.secretRef?.name),
  ]
}

function names({ spec }: Pod, secret: string): boolean {
  const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? []), ...(spec?.ephemeralContainers ?? [])]
  return (
    (spec?.imagePullSecrets ?? []).some(({ name }) => name === secret) ||
    (spec?.volumes ?? []).some((volume) => secretNamesOf(volume).includes(secret)) ||
    containers.some(
      ({ env = [], envFrom = [] }) =>
        env.some(({ valueFrom }) => valueFrom?.secretKeyRef?.name === secret) ||
        envFrom.some(({ secretRef }) => secretRef?.name === secret),
    )
  )
}
