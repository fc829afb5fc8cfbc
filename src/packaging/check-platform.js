// npm runs this before the scripts that need sh, which Windows lacks. It runs on the host's Node.
if (process.platform === 'win32') {
  console.error('cairn: Windows is not supported; run Cairn in WSL 2 or in a container')
  process.exitCode = 69
}
