/** The check of a pull request agrees with Argo CD's controllers. `npm run oracle -- gitops argo` runs more cases. */
import t from 'tap'
import { enterOwnNetwork } from '../../../support/own-network.js'
import { compareCases } from '../compare.js'
import { noPrograms } from '../upstream.js'
import { notIsolated } from './controllers.js'
import { argo } from './tool.js'

const timeout = 600_000
const missing = noPrograms(argo.programs)
if (!missing) await enterOwnNetwork()
t.setTimeout(timeout)

t.test('a sync that fails, and one that prunes', { skip: missing || notIsolated(), timeout }, async (t) => {
  t.match(await compareCases(argo, ['1/immutable-selector/0', '1/remove-object/0']), [
    { grade: 'agree', detail: /immutable/ },
    { grade: 'agree', detail: /^$/ },
  ])
})
