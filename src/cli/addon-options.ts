/** Reads `--addon-option ADDON.OPTION=VALUE`. */
import { CodedError } from '../base/errors.js'
import type { ClusterOptions } from '../cluster/config/cluster-options.js'

type AddonOptions = NonNullable<ClusterOptions['addonOptions']>

/** Overrides the file's add-on options one by one. Throws 'InvalidOption'. */
export function mergeAddonOptions(texts: readonly string[], fromFile: AddonOptions = {}): AddonOptions {
  const byAddon = new Map(Object.entries(fromFile))
  for (const text of texts) {
    const [, addon, name = '', value = ''] = /^([^.=]+)\.([^=]+)=(.*)$/s.exec(text) ?? []
    if (!addon) throw new CodedError('InvalidOption', 'Cannot start a cluster: --addon-option must have the form ADDON.OPTION=VALUE')
    byAddon.set(addon, { ...byAddon.get(addon), [name]: value })
  }
  return Object.fromEntries(byAddon)
}
