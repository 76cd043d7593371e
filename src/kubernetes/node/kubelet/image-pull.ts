/** Makes a pod's images available according to their pull policies, and records upstream's events (pkg/kubelet/images). */

import { rethrowInvariant } from '../../../base/assert.js'
import { CodedError, codeOf } from '../../../base/errors.js'
import { minorOf } from '../../../base/kubernetes-version.js'
import { decodeText } from '../../api/pods/environment.js'
import type { Container, Pod } from '../../api/types/core-v1.js'
import { secrets } from '../../client/resources.js'
import { credentialsFor } from '../../images/credentials.js'
import { parseImage } from '../runtime/images.js'
import type { PulledImage } from '../runtime/runtime.js'
import { abandonmentCheck } from './abandonment.js'
import type { KubeletParts } from './parts.js'
import { type PodState, podReference } from './pod-state.js'

type ImageSpec = Pick<Container, 'image' | 'imagePullPolicy' | 'command'>

interface Pull {
  readonly pod: Pod
  /** The result of readPullSecrets(). */
  readonly configs: readonly string[]
  readonly record: (reason: string, message: string) => void
}

export async function ensureImage(parts: KubeletParts, spec: ImageSpec, pull: Pull): Promise<PulledImage> {
  const found = await findOrPull(parts, spec, pull)
  if (found.isUnverified) {
    const message = `Image "${spec.image}" was imported with --trust-digest, so its digest is not verified. The pod uses ${found.id}`
    parts.recorder.event(podReference(pull.pod), 'Warning', 'ImageDigestUnverified', message)
  }
  return found
}

async function findOrPull(
  parts: KubeletParts,
  { image = '', imagePullPolicy, command = [] }: ImageSpec,
  { configs, record }: Pull,
): Promise<PulledImage> {
  const { runtime, context } = parts
  const name = parseImage(image)
  if (!name)
    throw new CodedError(
      'InvalidImageName',
      `Failed to apply default image tag "${image}": couldn't parse image name "${image}": invalid reference format${capitalsProblem(image)}`,
    )
  const policy = imagePullPolicy ?? (name.tag === 'latest' ? 'Always' : 'IfNotPresent')
  const present = policy === 'Always' ? undefined : await runtime.pullImage(image, command, { policy: 'Never' }).catch(ignoreAbsent)
  if (present) {
    const access = minorOf(parts.config.kubernetesVersion) >= 35 ? ' and can be accessed by the pod' : ''
    record('Pulled', `Container image "${image}" already present on machine${access}`)
    return present
  }
  if (policy === 'Never') throw new CodedError('ErrImageNeverPull', `Container image "${image}" is not present with pull policy of Never`)
  const credentials = credentialsFor(image, configs)
  record('Pulling', `Pulling image "${image}"`)
  const before = context.clock.monotonic()
  const pulled = await runtime.pullImage(image, command, { policy: 'Always', credentials })
  const ms = Math.round(context.clock.monotonic() - before)
  const took = ms < 1000 ? `${ms}ms` : `${ms / 1000}s`
  record('Pulled', `Successfully pulled image "${image}" in ${took} (${took} including waiting). Image size: ${pulled.sizeBytes} bytes.`)
  return pulled
}

/** The end of the error for an invalid name whose repository has capitals. */
function capitalsProblem(image: string): string {
  const [, registry, path = ''] = /^(?:([^/]*[.:A-Z][^/]*|localhost)\/)?([^:]*)/.exec(image) ?? []
  if (path === path.toLowerCase()) return ''
  const isOfficial = (registry ?? 'docker.io') === 'docker.io' && !path.includes('/')
  return `: repository name (${isOfficial ? 'library/' : ''}${path}) must be lowercase`
}

function ignoreAbsent(error: unknown): undefined {
  if (codeOf(error) !== 'ErrImageNeverPull') throw error
  return undefined
}

/** The texts of the pod's imagePullSecrets. A missing secret is reported, and the pull goes ahead without it. */
export async function readPullSecrets({ objects, recorder }: KubeletParts, state: PodState): Promise<string[]> {
  const { pod } = state
  const checkAbandonment = abandonmentCheck(() => state.ending !== undefined)
  const texts: string[] = []
  const missing: string[] = []
  for (const name of new Set(pod.spec?.imagePullSecrets?.map(({ name }) => name))) {
    if (!name) continue
    checkAbandonment()
    const secret = await objects.get(secrets, pod.metadata.namespace ?? '', name).catch(rethrowInvariant)
    const encoded = secret?.data?.['.dockerconfigjson'] ?? secret?.data?.['.dockercfg']
    if (encoded === undefined) missing.push(name)
    else texts.push(decodeText(encoded))
  }
  if (missing.length) {
    const message = `Unable to retrieve some image pull secrets (${missing.join(', ')}); attempting to pull the image may not succeed.`
    recorder.event(podReference(pod), 'Warning', 'FailedToRetrieveImagePullSecret', message)
  }
  return texts
}
