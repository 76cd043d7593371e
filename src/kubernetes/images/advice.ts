/** What to do after a failed pull. Pods and `troupe image pull` append it to the error. */
import { codeOf, messageOf } from '../../base/errors.js'

/** The image that needs no registry. drivers/shell-image.ts assembles it. */
export const shellImage = 'troupe.local/shell'

export interface StoreChoice {
  readonly name?: string | undefined
  readonly shared?: boolean | undefined
}

/** The flags with which `troupe image` reaches the images of a cluster, or the shared ones. */
export function storeFlag({ name, shared }: StoreChoice): string {
  if (shared) return ' --shared'
  return name ? ` --name ${name}` : ''
}

/** Docker and Podman find an image by its digest, but may save it without its name and digest. */
function importCommand(image: string): string {
  const pinned = image.includes('@') && image.replace(/:[^:/@]+@/, '@')
  return pinned
    ? `docker save ${pinned} | troupe image import - --tag ${pinned} --trust-digest`
    : `docker save ${image} | troupe image import -`
}

/** The error's message, followed by the ways to get the image, if the registry or the network is the cause. */
export function withPullAdvice(error: unknown, image: string, store: StoreChoice = {}): string {
  const importIt = `"${importCommand(image)}${storeFlag(store)}"`
  const doctor = '"troupe doctor" checks the registry, proxy and CA settings.'
  const fromElsewhere = `If you built the image yourself, import it with ${importIt}. ${doctor}`
  const advice: Readonly<Record<string, string>> = {
    RegistryUnavailable:
      `Import the image with ${importIt}, or start Troupe with a mirror (TROUPE_REGISTRY_MIRRORS), a proxy (HTTPS_PROXY) or its CA ` +
      `(NODE_EXTRA_CA_CERTS). The image ${shellImage} and the runtimes process and sim need no registry. ${doctor}`,
    // A proxy that blocks a registry responds with these too.
    RegistryUnauthorized: fromElsewhere,
    ImageNotFound: fromElsewhere,
    // As does the login page of a captive portal.
    InvalidImage: doctor,
  }
  const text = advice[codeOf(error) ?? '']
  return text ? `${messageOf(error).replace(/\.$/, '')}. ${text}` : messageOf(error)
}
