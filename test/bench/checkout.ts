import { readFileSync } from 'node:fs'
import { resolve } from 'node:path'
import { pathToFileURL } from 'node:url'

/** An entry point of another checkout's build, such as `.` or `./sim`. Its file differs between releases, so package.json has to name it. */
export function entryIn(checkout: string, subpath = '.'): URL {
  const { exports } = JSON.parse(readFileSync(resolve(checkout, 'package.json'), 'utf8'))
  let target = exports?.[subpath]
  while (typeof target === 'object') target = target.import ?? target.default
  if (target === undefined) throw new Error(`The package in ${checkout} has no entry point "${subpath}"`)
  return pathToFileURL(resolve(checkout, target))
}
