/** The time zones that a CronJob may name, compared with the host's tz database. */
import { existsSync, readFileSync } from 'node:fs'
import t from 'tap'
import { isTimeZone } from '../../../src/kubernetes/api/validation/batch/time-zone.js'
import { zonedTime } from '../../../src/kubernetes/controllers/cronjob/zoned-time.js'

const database = '/usr/share/zoneinfo/tzdata.zi'

t.test('time zone names that Intl accepts but the tz database lacks are refused', async (t) => {
  const names =
    'PST IST Jst ACT CST utc Utc europe/berlin Europe/BERLIN Us/Pacific SystemV/EST5 Systemv/EST5 US/Pacific-New +01:00 Mars/Base'
  t.same(names.split(' ').filter(isTimeZone), [])
  t.equal(zonedTime(0, 'Factory'), '1970-01-01T00:00:00Z', 'the controller can use the zone that Intl lacks')
})

t.test(
  'each name in the tz database is accepted, and only with its exact capitalization',
  { skip: !existsSync(database) && `${database} is missing` },
  async (t) => {
    const names = [...readFileSync(database, 'utf8').matchAll(/^(?:Z|L \S+) (\S+)/gm)].map(([, name]) => name)
    t.ok(names.length > 500)
    t.same(
      names.filter((name) => !isTimeZone(name)),
      [],
    )
    const flipped = (letter) => (letter < 'a' ? letter.toLowerCase() : letter.toUpperCase())
    const misspelled = names.flatMap((name) =>
      [...name.matchAll(/[a-z]/gi)].map(({ 0: letter, index }) => name.slice(0, index) + flipped(letter) + name.slice(index + 1)),
    )
    t.same(misspelled.filter(isTimeZone), [])
  },
)
