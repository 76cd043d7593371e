/** The Table column definitions of built-in kinds, read from a generated table. A kind's Strategy supplies the cells. */
import type { KubernetesVersion } from '../../../base/kubernetes-version.js'
import { columns } from '../generated/columns.js'
import type { TableColumn } from '../kind.js'
import { changesIn, withChanges } from '../releases.js'

/**
 * Returns the columns for an upstream printer name, or undefined if the kind has the default columns. The printer name is the kind, except
 * for 'MutatingWebhook' and 'ValidatingWebhook' (...Configuration) and 'DeviceTaint'.
 */
export function tableColumns(printer: string, version?: KubernetesVersion): readonly TableColumn[] | undefined {
  const line = withChanges(columns, changesIn(version)?.columns)
    .split('\n')
    .find((candidate) => candidate.startsWith(`${printer}\t`))
  return line
    ?.split('\t')
    .slice(1)
    .map((column) => {
      const [name = '', type = '', format = '', priority = '0'] = column.split('|')
      return { name, type, format, description: '', priority: Number(priority) }
    })
}
