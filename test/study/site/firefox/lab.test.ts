process.env.TROUPE_BROWSER = 'firefox'
await import('../lab-browser.test.js')
