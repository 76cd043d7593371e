process.env.TROUPE_BROWSER = 'firefox'
await import('../saved-work-browser.test.js')
