/** A soak of reset(). TROUPE_SEED and TROUPE_RUNS choose the rounds; test/bench/reset-soak.ts is the long one. */
import { testSoak } from './soak-test.js'

testSoak(Number(process.env.TROUPE_RUNS ?? 60))
