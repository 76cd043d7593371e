/** The library's entry to the image store that a user's clusters share. */
import type { ImageStore, ImageStoreOptions } from '../images/types.js'

/** Opens the image store. Its code loads on the first call, so programs that only start clusters do not pay for it. */
export async function openImageStore(options: ImageStoreOptions = {}): Promise<ImageStore> {
  return (await import('../images/drivers/store.js')).openImageStore(options)
}
