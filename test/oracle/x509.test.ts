/**
 * A short run of `npm run oracle -- x509`, which compares Troupe's X.509 code with Go's. It also checks that the comparison finds planted
 * bugs.
 */
import t from 'tap'
import { caseNamed, caseNames, familyNames, familyOf } from './x509/cases.js'
import { type Case, casesNamed, compare, describe, isAccepted, isFailure } from './x509/compare.js'
import { goVersion, noGo } from './x509/go.js'
import { mistakes, plant } from './x509/mistakes.js'

const timeout = 300_000
const skip = !process.env['TROUPE_REQUIRE_TOOLS'] && !goVersion() && noGo
t.setTimeout(timeout)

t.test('certificates, chains and requests get the verdict and the identity that Go gives them', { skip, timeout }, async (t) => {
  const cases = casesNamed(caseNames('1', 400))
  const casesOf = (family: string): Case[] => cases.filter(({ name }) => familyOf(name) === family)
  for (const family of familyNames) {
    const results = casesOf(family).map((one) => compare(one))
    t.strictSame(results.filter(isFailure).map(describe), [], `${family}: only known differences`)
    const accepted = results.filter(({ go }) => isAccepted(go)).length
    t.ok(accepted > 20 && accepted < results.length - 20, `${family}: Go accepts ${accepted}, and refuses the rest`)
  }

  const last = casesOf('graphs').at(-1)
  t.strictSame(caseNamed(last.name), last.input, 'a case replays alone')

  for (const mistake of mistakes) {
    const [family, file, correct] = mistake
    const mistaken = await plant(mistake)
    // The call of `mistaken` throws if the planted bug only causes a crash, which would not prove that the comparison works.
    const found = casesOf(family).find((one) => isFailure(compare(one, mistaken)) && mistaken(one.input))
    t.ok(found, `${found?.name ?? 'no case'} finds the mistake in ${file} at ${correct}`)
  }
})
