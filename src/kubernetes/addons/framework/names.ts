/** Reads the `addons` option. selection.ts validates it. */
type Addons = string | readonly string[] | undefined

export function namesOf(addons: Addons): string[] {
  const list = String(addons || 'none')
  return list === 'none' ? [] : list.split(/[\s,]+/).filter(Boolean)
}

export const isAddonEnabled = (addons: Addons, name: string): boolean => namesOf(addons).some((one) => one === name || one === 'all')
