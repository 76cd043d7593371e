import './theme.css'
import './components/components.css'
import { render } from 'preact'
import { signIn } from './lib/session.js'
import { Shell } from './shell.js'

await signIn()
render(<Shell />, document.body)
