/** Validates StorageVersions, which list the versions of a resource that each API server encodes and decodes. */
import type {
  ServerStorageVersion,
  StorageVersion,
  StorageVersionCondition,
  StorageVersionStatus,
} from '../../types/apiserverinternal-v1alpha1.js'
import { dnsSubdomain, each, qualifiedName } from '../checks.js'
import { duplicate, type FieldError, type FieldPath, field, invalid, required } from '../field-path.js'
import { emptyError, isDns1035Label, isDns1123Subdomain, regexError, type StringRule } from '../names.js'

/** The name must be `<group>.<resource>`. */
export function isStorageVersionName(name: string): string[] {
  const dot = name.lastIndexOf('.')
  if (dot < 0) return ['name must be in the form of <group>.<resource>']
  return [
    ...isDns1123Subdomain(name.slice(0, dot)).map((text) => `the group segment ${text}`),
    ...isDns1035Label(name.slice(dot + 1)).map((text) => `the resource segment ${text}`),
  ]
}

export function validateStorageVersionStatus(object: StorageVersion): FieldError[] {
  const status = object.status ?? {}
  const path = field('status')
  const ids = new Set<string>()
  return [
    ...each(status.storageVersions, path.child('storageVersions'), (server, at) => {
      const known = ids.has(server.apiServerID)
      ids.add(server.apiServerID)
      return [...(known ? [duplicate(at.child('apiServerID'), server.apiServerID)] : []), ...serverErrors(server, at)]
    }),
    ...commonVersionErrors(status, path.child('commonEncodingVersion')),
    ...conditionErrors(status.conditions ?? [], path),
  ]
}

function serverErrors(server: ServerStorageVersion, path: FieldPath): FieldError[] {
  const { apiServerID, encodingVersion = '', decodableVersions: decodable, servedVersions } = server
  const version = (text: string, at: FieldPath): FieldError[] => {
    const texts = isApiVersion(text)
    return texts.length === 0 ? [] : [invalid(at, text, texts.join(','))]
  }
  const readable = new Set(decodable)
  const decodableAt = path.child('decodableVersions')
  return [
    ...dnsSubdomain(apiServerID, path.child('apiServerID')),
    ...version(encodingVersion, path.child('encodingVersion')),
    ...each(decodable, decodableAt, version),
    ...(readable.has(encodingVersion)
      ? []
      : [invalid(decodableAt, decodable, `decodableVersions must include encodingVersion ${encodingVersion}`)]),
    ...each(servedVersions, path.child('servedVersions'), (text, at) => [
      ...version(text, at),
      ...(readable.has(text)
        ? []
        : [
            invalid(
              at,
              text,
              `individual served version : ${text} must be included in decodableVersions : [${(decodable ?? []).join(' ')}]`,
            ),
          ]),
    ]),
  ]
}

/** commonEncodingVersion must be the version that all servers encode, and absent if they disagree. */
function commonVersionErrors(
  { storageVersions = [], commonEncodingVersion: reported }: StorageVersionStatus,
  path: FieldPath,
): FieldError[] {
  const written = new Set(storageVersions.map(({ encodingVersion }) => encodingVersion ?? ''))
  const [actual] = written.size === 1 ? written : []
  if (actual === reported) return []
  if (actual === undefined)
    return [
      invalid(
        path,
        reported,
        'should be nil if servers do not agree on the same encoding version, or if there is no server reporting the supported versions yet',
      ),
    ]
  return [invalid(path, reported, `the ${reported === undefined ? '' : 'actual '}common encoding version is ${actual}`)]
}

/** As upstream, error paths index the status itself rather than status.conditions. */
function conditionErrors(conditions: readonly StorageVersionCondition[], path: FieldPath): FieldError[] {
  const lastIndexes = new Map<string, number>()
  return each(conditions, path, ({ type, status, reason, message }, at, i) => {
    const before = lastIndexes.get(type) ?? -1
    lastIndexes.set(type, i)
    const twice = `the type of the condition is not unique, it also appears in conditions[${before}]`
    return [
      ...(before >= 0 ? [invalid(at.child('type'), type, twice)] : []),
      ...qualifiedName(type, at.child('type')),
      ...qualifiedName(status, at.child('status')),
      ...(reason ? [] : [required(at.child('reason'))]),
      ...(message ? [] : [required(at.child('message'))]),
    ]
  })
}

/** Checks the form `[group/]version`. */
function isApiVersion(text: string): string[] {
  const parts = text.split('/')
  if (parts.length > 2) {
    const rule =
      "a DNS-1035 label, which must consist of lower case alphanumeric characters or '-', start with an alphabetic character, and end with an alphanumeric character"
    const version = regexError(rule, '[a-z]([-a-z0-9]*[a-z0-9])?', 'my-name', 'abc-123')
    return [`an apiVersion is ${version} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyVersion')`]
  }
  const part = (name: string, value: string, rule: StringRule): string[] =>
    (value === '' ? [emptyError] : rule(value)).map((wrong) => `${name} part: ${wrong}`)
  return [
    ...parts.slice(0, -1).flatMap((group) => part('group', group, isDns1123Subdomain)),
    ...part('version', parts.at(-1) ?? '', isDns1035Label),
  ]
}
