# The PowerShell functions for docs/getting-started.md. Load this file with the dot operator, and call the functions in the Shop folder.

$env:ConnectionStrings__Redis = 'localhost:6379'
$env:RedisLocking__Ttl = '00:00:05'

# The tutorial sends it as the idempotency key.
$key = New-Guid

# Sends a registration, and prints its status code. Additional arguments are passed to curl.
function register($port, $name) {
  curl -s --no-progress-meter --parallel --parallel-immediate -o response.txt -w '%{http_code}\n' `
    "localhost:$port/users" --json "{`"userName`": `"$name`"}" @args
}

# Prints the stored user names.
function list {
  curl -s -w '\n' localhost:5001/users
}

# Starts an instance that logs to PORT.log, returns its process, and waits until it responds.
function serve($port) {
  Start-Process dotnet "bin/shop/Shop.dll --urls http://localhost:$port" -RedirectStandardOutput "$port.log" -NoNewWindow -PassThru
  curl -s -o response.txt --retry 60 --retry-delay 1 --retry-all-errors "localhost:$port/users"
}

# Stops both instances.
function stop {
  $A, $B | Where-Object { $_ } | ForEach-Object { $_.Kill(); $_.WaitForExit() }
}

# Deletes the database, builds the shop, and starts instances A and B.
function restart {
  stop
  Remove-Item shop.db*, *.log
  dotnet build --output bin/shop >build.log
  if ($LASTEXITCODE -ne 0) { return Get-Content build.log }
  $global:A = serve 5001
  $global:B = serve 5002
}

# Windows has no signal that pauses a process.
Add-Type -Namespace Tutorial -Name Windows -MemberDefinition '
  [DllImport("ntdll")] public static extern void NtSuspendProcess(IntPtr process);
  [DllImport("ntdll")] public static extern void NtResumeProcess(IntPtr process);'

# Pauses A in the middle of Bob's registration for longer than the TTL, and registers Bob on B before A resumes.
function pause_a {
  $request = Start-Job $function:register -ArgumentList 5001, bob
  while (-not (Select-String 'bob is new' 5001.log)) { Start-Sleep 0.1 }
  if ($IsWindows) { [Tutorial.Windows]::NtSuspendProcess($A.Handle) } else { kill -STOP $A.Id }
  Start-Sleep 6
  "B returns $(register 5002 bob)"
  if ($IsWindows) { [Tutorial.Windows]::NtResumeProcess($A.Handle) } else { kill -CONT $A.Id }
  "A returns $(Receive-Job $request -Wait)"
}
