/** Images are pulled and stored by the runtime, with its own registry configuration. */
import { CodedError, codeOf, messageOf } from '../../../../../base/errors.js'
import type { PulledImage, PullOptions } from '../../runtime.js'
import { rpcErrorText } from '../grpc.js'
import type { CriConnection } from './connection.js'

const pullTimeoutMs = 3_600_000

export async function findImage(cri: CriConnection, image: string) {
  return (await cri.images('ImageStatus', { image: { image } })).image
}

export async function pullImage(cri: CriConnection, name: string, { policy, credentials }: PullOptions): Promise<PulledImage> {
  const present = policy === 'Always' ? null : await findImage(cri, name)
  if (!present && policy === 'Never') throw new CodedError('ErrImageNeverPull', `Container image "${name}" is not present`)
  const image = present ?? (await findImage(cri, await download(cri, name, credentials)))
  if (!image) throw new CodedError('ImagePull', `image "${name}" was removed after the pull`)
  return { id: image.repoDigests[0] ?? image.id, sizeBytes: image.size, user: image.username || (image.uid?.value ?? 0) }
}

/** Tries each credential in turn, and returns the image's id. */
async function download(cri: CriConnection, image: string, credentials: PullOptions['credentials']): Promise<string> {
  const failures = new Set<string>()
  for (const auth of credentials?.length ? credentials : [undefined]) {
    try {
      return (await cri.images('PullImage', { image: { image, userSpecifiedImage: image }, auth }, pullTimeoutMs)).id
    } catch (error) {
      if (codeOf(error) === 'RuntimeDown') throw error
      failures.add(codeOf(error) === 'Unknown' ? messageOf(error) : rpcErrorText(error))
    }
  }
  throw new CodedError('ImagePull', [...failures].join('; '))
}
