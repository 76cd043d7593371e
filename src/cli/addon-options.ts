/** Combines `--addons` and `--addon-option` with the configuration file. */
import { CodedError } from '../base/errors.js'
import type { ClusterOptions } from '../index.js'

export interface AddonFlags {
  readonly addons?: string
  readonly addonOption?: readonly string[]
}

type AddonOptions = Pick<ClusterOptions, 'addons' | 'addonOptions'>

export function addonOptions({ addons, addonOption = [] }: AddonFlags, file: AddonOptions): AddonOptions {
  const byAddon = new Map(Object.entries(file.addonOptions ?? {}))
  for (const text of addonOption) {
    const [, addon, name = '', value = ''] = /^([^.=]+)\.([^=]+)=(.*)$/s.exec(text) ?? []
    if (!addon) throw new CodedError('InvalidOption', 'Cannot start a cluster: --addon-option must have the form ADDON.OPTION=VALUE')
    byAddon.set(addon, { ...byAddon.get(addon), [name]: value })
  }
  return { ...(addons !== undefined && { addons }), ...(byAddon.size > 0 && { addonOptions: Object.fromEntries(byAddon) }) }
}
