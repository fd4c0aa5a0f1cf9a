using System.Runtime.Versioning;
using RedisLocking.Cli.Backends;
using RedisLocking.Cli.Processes;
using RedisLocking.Cli.Values;

namespace RedisLocking.Cli.Running;

/// <summary>Represents a command, its lock, and the timing of its lease.</summary>
[UnsupportedOSPlatform("windows")]
internal sealed record RunRequest(LockRequest Lock, LeaseTimes Times, CommandLine Command);
