import '../../dashboard/ui/theme.css'
import '../../dashboard/ui/components/components.css'
import '../../dashboard/ui/shell.css'
import './site.css'
import { render } from 'preact'
import { Shell } from './shell.js'

document.getElementById('not-started')?.remove()
render(<Shell />, document.body)
