/** Validates the name of a time zone as Go's time.LoadLocation does. Intl knows the zones, but ignores case and has more names. */
import { isUtcAlias } from '../../meta/cron.js'

/** Names that ICU, which Intl uses, still accepts although the tz database has removed them. */
const onlyInIcu = /^(SystemV\/.*|Canada\/East-Saskatchewan|US\/Pacific-New)$/i

/** The valid zone names with three letters. ICU also accepts Java's abbreviations, such as PST, which Go rejects. */
const abbreviations: readonly string[] = 'CET EET EST GMT HST MET MST PRC ROC ROK UCT UTC WET'.split(' ')

/** The words in zone names whose case differs from the usual form, which is one capital followed by lower-case letters. */
const irregularWords: readonly string[] = [
  ...abbreviations,
  'ACT CDT CHAT CST EDT GB IN LHI MDT NSW NZ PDT PST SU US',
  'BajaNorte BajaSur ComodRivadavia DeNoronha DumontDUrville EasterIsland McMurdo au es of',
].flatMap((line) => line.split(' '))

const spellingOf = (word: string): string =>
  irregularWords.find((one) => one.toLowerCase() === word.toLowerCase()) ?? word.charAt(0).toUpperCase() + word.slice(1).toLowerCase()

export function isTimeZone(name: string): boolean {
  if (name === '' || isUtcAlias(name)) return true
  if (!/^[A-Z]/.test(name) || onlyInIcu.test(name) || name.replace(/[a-z]+/gi, spellingOf) !== name) return false
  if (name.length === 3) return abbreviations.includes(name)
  try {
    new Intl.DateTimeFormat('en', { timeZone: name })
    return true
  } catch {
    return false
  }
}
