/** The uses and the first failure of stand-ins. They are files, because the kubelets of several clusters add to them. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import { CodedError } from '../../../../base/errors.js'
import type { StandIn } from '../config.js'

/** The directory is gone once the clusters have stopped. */
function writeOnce(path: string, text: string): void {
  try {
    writeFileSync(path, text, { flag: 'wx' })
  } catch (error) {
    if (!['EEXIST', 'ENOENT'].includes((error as NodeJS.ErrnoException).code ?? '')) throw error
  }
}

export const recordUse = (directory: string, { name }: StandIn): void => writeOnce(`${directory}/${name}.used`, '')
export const wasUsed = (directory: string, { name }: StandIn): boolean => existsSync(`${directory}/${name}.used`)

export const recordFailure = (directory: string, { name }: StandIn, problem: string): void =>
  writeOnce(`${directory}/failure`, `The stand-in "${name}" ${problem}`.trim())

export function readFailure(directory: string): CodedError | undefined {
  const message = existsSync(`${directory}/failure`) && readFileSync(`${directory}/failure`, 'utf8')
  return message ? new CodedError('StandInFailed', message) : undefined
}
