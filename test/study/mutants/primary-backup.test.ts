import { testMutants } from '../mutant-suite.js'

testMutants('primary-backup', {
  'replicate: view.number === number ⇒ true':
    'A replaced primary keeps sending copies with the old view number. The backup takes them only while it is still in that view.',
  'copy: copy.state.version > state.version ⇒ copy.state.version >= state.version':
    'A backup has one primary, so equal versions are equal states.',
  'copied: wait.number === number ⇒ true':
    'A server is the primary of only one view, so all its waits and acknowledgements have that number.',
  'copied: !isDone(wait) ⇒ false':
    "A forgotten wait sends no reply, and the client repeats its request. The view's wait is the oldest, so any acknowledgement ends it.",
})
