/** Runs the federation examples of the guide to several hosts. */
import t from 'tap'
import { docExamples } from '../support/doc-examples.js'
import { noKubectl } from '../support/kubectl.js'

t.setTimeout(240_000)

t.test('a hub and two members', { skip: noKubectl() }, async (t) => {
  const { sh, js, block } = docExamples(t, 'docs/guides/machines.md')
  try {
    const { stdout } = await sh(block('Federation', 'sh'))
    t.match(stdout, /west +true +v1\.36/)
    const [hubBanner] = stdout.split('east.conf')
    t.match(hubBanner, /troupe federation join .* --name hub\n.*"troupe down --name hub"\.$/ms)
    t.notMatch(hubBanner, /Runtime|create deployment/, 'a hub runs no pods')
    t.match((await sh(block('Propagate a Deployment', 'sh'))).stdout, /web-deployment +True +True.*web +2\/2 .*nginx:1\.28/s)
    t.match((await sh('troupe federation members --name east', 2)).stderr, /not a federation hub/)
    t.match((await sh('troupe federation unjoin north --kubeconfig hub.conf', 4)).stderr, /the members are: east, west/)
    t.match((await sh(block('Remove a member', 'sh'))).stdout, /Removed "west"/)
    t.match((await sh('troupe up -d --name hub --forget federation', 5)).stderr, /add --federation/)
    t.match((await sh('troupe up -d --name hub')).stdout, /troupe federation join/, 'a plain start brings the hub back')
  } finally {
    await sh('for name in hub east west; do troupe down --name $name || true; done')
  }
  t.match((await js(block('Federate from a program', 'js'))).stdout, /ready: true/)
})
