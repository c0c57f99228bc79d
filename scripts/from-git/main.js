#!/usr/bin/env node
/** The command line's entry point for installs from git. */
import { pathToFileURL } from 'node:url'
import { compiled } from './compiled.js'

await import(pathToFileURL(compiled('packages/cli/src/main.ts')).href)
