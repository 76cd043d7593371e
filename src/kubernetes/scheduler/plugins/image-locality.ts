/**
 * ImageLocality favours nodes that already have the pod's images, by their size (plugins/imagelocality). An image counts less while few
 * nodes have it, so that pods do not pile up on the first node that pulled it.
 */

import type { StateKey } from '../framework/cycle-state.js'
import { type PluginFactory, scoreMax } from '../framework/plugin.js'
import { success } from '../framework/status.js'

const mebibyte = 1024 * 1024
const bytesMin = 23 * mebibyte
/** Per container. */
const bytesMax = 1000 * mebibyte

const imagesKey: StateKey<{ readonly names: readonly string[]; readonly containers: number }> = { name: 'ImageLocality' }

export const imageLocality: PluginFactory = (handle) => ({
  name: 'ImageLocality',
  preScore(state, { pod: { spec } }) {
    const containers = [...(spec?.initContainers ?? []), ...(spec?.containers ?? [])].map(({ image = '' }) => image)
    const volumes = (spec?.volumes ?? []).flatMap(({ image }) => image?.reference ?? [])
    state.write(imagesKey, { names: [...containers, ...volumes].map(normalizedImage), containers: containers.length })
    return success
  },
  score(state, _pod, { images }) {
    if (images.size === 0) return 0
    const snapshot = handle.snapshot()
    const { names = [], containers = 1 } = state.read(imagesKey) ?? {}
    let bytes = 0
    for (const name of names) {
      const size = images.get(name)
      if (size !== undefined) bytes += Math.floor((size * snapshot.imageNodes(name)) / snapshot.nodes.length)
    }
    const most = bytesMax * containers
    return Math.floor((scoreMax * (Math.min(Math.max(bytes, bytesMin), most) - bytesMin)) / (most - bytesMin))
  },
})

/** Adds the default tag, because nodes report images with tags. */
function normalizedImage(image: string): string {
  return image.lastIndexOf(':') <= image.lastIndexOf('/') ? `${image}:latest` : image
}
