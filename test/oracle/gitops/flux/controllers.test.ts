/** The check of a pull request agrees with Flux's controllers. `npm run oracle -- gitops flux` runs more cases. */
import t from 'tap'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { compareCases } from '../compare.js'
import { noPrograms } from '../upstream.js'
import { flux } from './tool.js'

const timeout = 600_000
const skip = noPrograms(flux.programs)
if (!skip) await enterOwnNetwork()
t.setTimeout(timeout)

t.test('a sync that fails, and one that prunes', { skip, timeout }, async (t) => {
  const comparisons = await compareCases(flux, ['1/immutable-selector/0', '1/remove-object/0'])
  t.match(comparisons, [
    { grade: 'agree', detail: /immutable/ },
    { grade: 'agree', detail: /^$/ },
  ])
})
