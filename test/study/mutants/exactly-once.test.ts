import { testMutants } from '../mutant-suite.js'

testMutants('exactly-once', {})
