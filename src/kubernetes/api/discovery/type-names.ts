/** The ways in which kubectl lets a user spell a resource type. */

export interface TypeNames {
  readonly group: string
  readonly version: string
  readonly plural: string
  readonly singular?: string | undefined
  readonly kind?: string
  readonly shortNames?: readonly string[]
}

/** `text` is NAME, NAME.GROUP or NAME.VERSION.GROUP in any case, where NAME is a plural, a singular, a kind or a short name. */
export function spellsType(text: string, { group, version, plural, singular, kind, shortNames = [] }: TypeNames): boolean {
  const [name, ...rest] = text.toLowerCase().split('.')
  const names = [plural, singular, kind?.toLowerCase(), ...shortNames]
  return name !== '' && names.includes(name) && ['', group, `${version}.${group}`].includes(rest.join('.'))
}
