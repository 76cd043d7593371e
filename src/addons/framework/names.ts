/** Reads the `addons` option. selection.ts validates it. */
type Addons = string | readonly string[] | undefined

export function namesOf(addons: Addons): string[] {
  const list = String(addons || 'none')
  return list === 'none' ? [] : list.split(/[\s,]+/).filter(Boolean)
}

/** `all` leaves out the system add-on. Programs and stored options that say `all` expect a kube-system without pods. */
export const isAddonEnabled = (addons: Addons, name: string): boolean =>
  namesOf(addons).some((one) => one === name || (one === 'all' && name !== 'system'))
