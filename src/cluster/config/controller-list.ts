/** Converts a list of the controllers to run, as `troupe envtest --controllers` takes it, to the option `disable`. */
import { CodedError } from '../../base/errors.js'
import { nearest } from '../../base/nearest.js'
import { controllerNames } from '../../kubernetes/controllers/catalog.js'

const names: readonly string[] = [...controllerNames, 'scheduler']

/** Makes 'garbagecollector', 'garbage-collector' and 'garbage-collector-controller' equal. */
const stem = (name: string): string => name.replace(/-controller$/, '').replaceAll('-', '')

/** Parses 'a,b' or '*,-a', and spells out each name. Throws 'InvalidOption'. */
export function parseControllers(list: string): string[] {
  const items = list.split(',').map((item) => {
    if (item.trim() === '*') return '*'
    const [, sign, given = ''] = /^(-?)(.*)$/s.exec(item.trim()) ?? []
    const name = names.find((one) => stem(one) === stem(given))
    if (name) return `${sign}${name}`
    const near = nearest(`${given.replace(/-controller$/, '')}-controller`, names)
    const hint = near ? `did you mean ${near}?` : `valid names: ${names.join(', ')}`
    throw new CodedError('InvalidOption', `--controllers names ${JSON.stringify(given)}, which is not a controller; ${hint}`)
  })
  if (items.every((item) => item.startsWith('-')))
    throw new CodedError('InvalidOption', `--controllers enables nothing. For all other controllers, write '*,${list}'`)
  return items
}

export function disabledBy(controllers: boolean | readonly string[]): string[] {
  if (typeof controllers === 'boolean') return controllers ? [] : ['controllers', 'scheduler', 'dns']
  const all = controllers.includes('*')
  const off = names.filter((name) => controllers.includes(`-${name}`) || !(all || controllers.includes(name)))
  return all ? off : [...off, 'dns']
}
