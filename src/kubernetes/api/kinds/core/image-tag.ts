/** Extracts the tag of an image reference, which determines the default imagePullPolicy (ParseImageName in pkg/util/parsers). */

const component = '[a-z0-9]+(?:(?:\\.|_|__|-+)[a-z0-9]+)*'
const label = '(?:[a-zA-Z0-9]|[a-zA-Z0-9][a-zA-Z0-9-]*[a-zA-Z0-9])'
const domain = `(?:${label}(?:\\.${label})*|\\[(?:[a-fA-F0-9:]+)\\])(?::[0-9]+)?`
const digest = '[A-Za-z][A-Za-z0-9]*(?:[-_+.][A-Za-z][A-Za-z0-9]*)*:[0-9a-fA-F]{32,}'
const pathLengthMax = 255
const reference = new RegExp(`^${domain}/(${component}(?:/${component})*)(?::(\\w[\\w.-]{0,127}))?(@${digest})?$`)

/** Returns the tag: `latest` if there is neither tag nor digest, and '' if there is only a digest or the reference is invalid. */
export function imageTag(image: string): string {
  if (/^[a-f0-9]{64}$/.test(image)) return ''
  const match = reference.exec(normalized(image))
  if (match === null) return ''
  const [, path = '', tag, pinned] = match
  if (path.length > pathLengthMax) return ''
  return tag ?? (pinned === undefined ? 'latest' : '')
}

/** Adds Docker's default registry if the reference names none. */
function normalized(image: string): string {
  const slash = image.indexOf('/')
  const first = image.slice(0, Math.max(slash, 0))
  const named = slash >= 0 && (/[.:]/.test(first) || first === 'localhost' || first.toLowerCase() !== first)
  return named ? image : `docker.io/${slash < 0 ? 'library/' : ''}${image}`
}

/** Returns the default imagePullPolicy: Always for `latest`, otherwise IfNotPresent. */
export function pullPolicyOf(image: string | undefined): 'Always' | 'IfNotPresent' {
  return imageTag(image ?? '') === 'latest' ? 'Always' : 'IfNotPresent'
}
