/** The format library, as in `format.dns1123Label().validate(x)`. It validates names and other API strings (pkg/cel/library/format.go). */
import { hasFormat } from '../../validation/apiextensions/formats.js'
import { isLabelValue, isQualifiedName, nameRules } from '../../validation/names.js'
import { noOverload } from '../compare.js'
import { listOf, optionalOf, stringType, structType } from '../types.js'
import { ArrayList, type CelError, none, Opaque, Optional, type Value } from '../values.js'
import { global, type Library, member } from './declare.js'
import { parseRequestUrl } from './go-url.js'

const formatType = structType('kubernetes.NamedFormat')

export class Format extends Opaque {
  readonly typeName = formatType.name
  readonly name: string
  /** Returns the validation errors for a string. */
  readonly check: (text: string) => readonly string[]
  /** The length of the format's regular expression, or of an equivalent one. The runtime cost depends on it. */
  readonly regexLength: number
  constructor(name: string, regexLength: number, check: (text: string) => readonly string[]) {
    super()
    this.name = name
    this.regexLength = regexLength
    this.check = check
  }
  equals(other: Value): boolean | CelError {
    return other instanceof Format ? other.name === this.name : noOverload()
  }
}

const openApiFormat = (format: string, why: string) => (text: string) => (hasFormat(text, format) ? [] : [why])
const uri = (text: string): readonly string[] => {
  const url = parseRequestUrl(text)
  return typeof url === 'string' ? [url] : []
}
const dateTimeLength = 71

const formats: Readonly<Record<string, Format>> = {
  dns1123Label: new Format('DNS1123Label', 30, (text) => nameRules['dns-label'](text, false)),
  dns1123Subdomain: new Format('DNS1123Subdomain', 60, (text) => nameRules['dns-subdomain'](text, false)),
  dns1035Label: new Format('DNS1035Label', 30, (text) => nameRules['dns-1035-label'](text, false)),
  qualifiedName: new Format('QualifiedName', 60, isQualifiedName),
  dns1123LabelPrefix: new Format('DNS1123LabelPrefix', 30, (text) => nameRules['dns-label'](text, true)),
  dns1123SubdomainPrefix: new Format('DNS1123SubdomainPrefix', 60, (text) => nameRules['dns-subdomain'](text, true)),
  dns1035LabelPrefix: new Format('DNS1035LabelPrefix', 30, (text) => nameRules['dns-1035-label'](text, true)),
  labelValue: new Format('LabelValue', 40, isLabelValue),
  uri: new Format('URI', 1103, uri),
  uuid: new Format('uuid', 70, openApiFormat('uuid', 'does not match the UUID format')),
  byte: new Format('byte', 84, openApiFormat('byte', 'invalid base64')),
  date: new Format('date', dateTimeLength, openApiFormat('date', 'invalid date')),
  datetime: new Format('datetime', dateTimeLength, openApiFormat('datetime', 'invalid datetime')),
}

export const formatFunctions: Library = {
  ...Object.fromEntries(
    Object.entries(formats).map(([name, one]) => [`format.${name}`, [global(`format.${name}`, [], formatType, () => one)]]),
  ),
  'format.named': [
    global('format-named', [stringType], optionalOf(formatType), (name: string) =>
      Object.hasOwn(formats, name) ? new Optional(formats[name]) : none,
    ),
  ],
  validate: [
    member('format-validate', [formatType, stringType], optionalOf(listOf(stringType)), (format: Format, text: string) => {
      const errors = format.check(text)
      return errors.length === 0 ? none : new Optional(new ArrayList([...errors]))
    }),
  ],
}

/** Functions for expressions that build JSON patches. */
export const patchFunctions: Library = {
  'jsonpatch.escapeKey': [
    global('string_jsonpatch_escapeKey_string', [stringType], stringType, (key: string) => key.replaceAll('~', '~0').replaceAll('/', '~1')),
  ],
}
