/** Warns about names that are reserved for admission configuration loaded from static manifests. */
import type { ApiObject } from '../../meta/object.js'

const suffix = '.static.k8s.io'

export const staticNameWarnings = ({ metadata }: ApiObject): string[] =>
  metadata.name?.endsWith(suffix)
    ? [
        `metadata.name: names ending with "${suffix}" are reserved for static manifest-based configurations and cannot be managed via the API`,
      ]
    : []
