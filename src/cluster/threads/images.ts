/** The library's entry to the image store. */

import { CodedError } from '../../base/errors.js'
import { checkCall, withCheckedOptions } from '../../base/platform/check-options.js'
import { requireNode } from '../../base/require-node.js'
import { anyArray, anyObject, boolean, callback, number, oneOf, signal, string } from '../../base/schema.js'
import type { ImageStore, ImageStoreOptions } from '../../kubernetes/images/types.js'
import { contentOf } from './drivers/delete-data-dir.js'

const transfer = { signal, onProgress: callback }

/** Opens the image store. Its code loads on the first call, so programs that only start clusters do not pay for it. */
export async function openImageStore(options: ImageStoreOptions = {}): Promise<ImageStore> {
  requireNode(process.versions)
  checkCall('openImageStore()', options, { dir: string, dataDir: string, mirrors: string, maxImageBytes: number, env: anyObject })
  if (options.dataDir !== undefined && contentOf(options.dataDir) !== 'cluster')
    throw new CodedError('InvalidOption', `openImageStore(): "${options.dataDir}" is not a cluster's data directory`)
  return withCheckedOptions<ImageStore>('images', (await import('../../kubernetes/images/drivers/store.js')).openImageStore(options), {
    get: ['rejects', 'value'],
    list: ['rejects'],
    pull: ['rejects', 'value', { ...transfer, policy: oneOf('Always', 'IfNotPresent', 'Never'), credentials: anyArray, unpack: boolean }],
    import: ['rejects', 'value', { ...transfer, tag: string, trustDigest: boolean }],
    acquire: ['rejects', 'value', transfer],
    remove: ['rejects', 'value'],
    prune: ['rejects', { all: boolean }],
    close: ['rejects'],
  })
}
