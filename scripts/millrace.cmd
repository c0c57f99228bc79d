@echo off
rem Runs the command line of this checkout on Windows: installs dependencies when there are none, and compiles what changed.
setlocal
set "root=%~dp0.."
if not exist "%root%\node_modules" call npx -y pnpm@12.21.0 --dir "%root%" install 1>&2 <nul
if not exist "%root%\node_modules" exit /b 1
set "node=%root%\node_modules\node\bin\node.exe"
if not exist "%node%" set "node=node.exe"
"%node%" "%root%\node_modules\typescript\bin\tsc" -b "%root%\packages\cli" 1>&2 <nul
if errorlevel 1 (
  echo millrace: this checkout does not compile. If a module is missing, run: npx -y pnpm@12.21.0 install 1>&2
  exit /b 1
)
"%node%" "%root%\packages\cli\dist\main.js" %*
exit /b %errorlevel%
