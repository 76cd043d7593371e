/** Regular expression functions. They use RE2, so matching takes linear time for any pattern. */
import { type Regex, regexOf } from '../../regex.js'
import { boolType, intType, listOf, stringType } from '../types.js'
import { ArrayList, CelError, type Value } from '../values.js'
import { global, type Library, member } from './declare.js'

const withRegex =
  (errorPrefix: string, use: (text: string, regex: Regex, count: bigint) => Value) =>
  (text: string, pattern: string, count = -1n): Value => {
    const regex = regexOf(pattern)
    return typeof regex === 'string' ? new CelError(errorPrefix + regex) : use(text, regex, count)
  }

const matches = withRegex('', (text, regex) => regex.matcher(text).find())
const find = withRegex('Illegal regex: ', (text, regex) => {
  const matcher = regex.matcher(text)
  return matcher.find() ? (matcher.group() ?? '') : ''
})
const findAll = withRegex('Illegal regex: ', (text, regex, count) => {
  const found: Value[] = []
  const matcher = regex.matcher(text)
  while ((count < 0n || found.length < count) && matcher.find()) found.push(matcher.group() ?? '')
  return new ArrayList(found)
})

const two = [stringType, stringType]
const strings = listOf(stringType)
export const regexFunctions: Library = {
  matches: [global('matches', two, boolType, matches), member('matches_string', two, boolType, matches)],
  find: [member('string_find_string', two, stringType, find)],
  findAll: [
    member('string_find_all_string', two, strings, findAll),
    member('string_find_all_string_int', [...two, intType], strings, findAll),
  ],
}
