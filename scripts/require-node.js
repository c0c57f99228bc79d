// Runs before the README's commands. It is JavaScript, because an old Node can't load their TypeScript.
const NEEDED = '24.11'

if (process.versions.node.localeCompare(NEEDED, 'en', { numeric: true }) < 0) {
  console.error(
    `This repository needs Node ${NEEDED} or newer, and could not install it for this machine. ` +
      `This is Node ${process.versions.node}: get a newer one from https://nodejs.org.`,
  )
  process.exit(1)
}
