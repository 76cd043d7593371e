/** The first rounds of the soak of reset(), for the gate. */
import t from 'tap'
import { controllerNames } from '../../../src/kubernetes/controllers/catalog.js'
import { activities, unreachable } from './activities.js'
import { testSoak } from './soak-test.js'

const named = [...new Set(activities.flatMap(({ actors }) => actors)), ...Object.keys(unreachable)]
const addons = ['system-addon', 'cloud-controller-manager', 'ingress']
const expected = [...controllerNames.map((name) => name.replace(/-controller$/, '')), 'scheduler', 'kubelet', ...addons]
t.strictSame(named.sort(), expected.sort(), 'each controller has an activity, or a reason for having none')

testSoak(10)
