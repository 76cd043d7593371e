/** Reads flags such as `--kubelet-arg NAME=VALUE`. */
import type { ComponentOption } from '../kubernetes/flags/catalog.js'

/** Overrides the file's flags one by one. The flag tables are loaded on the first call. Throws 'InvalidOption'. */
export async function mergeComponentFlags(
  texts: readonly string[],
  fromFile: object | undefined,
  component: ComponentOption,
): Promise<object> {
  const [{ flagCatalog }, { splitArguments }] = await Promise.all([
    import('../kubernetes/flags/catalog.js'),
    import('../kubernetes/flags/parse.js'),
  ])
  return { ...fromFile, ...splitArguments(flagCatalog[component], texts) }
}
