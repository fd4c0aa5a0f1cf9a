namespace RedisLocking.Outage.Tests.Faults;

/// <summary>Identifies a Redis call across runs of an operation. Calls are numbered per command, because background calls can change the order.</summary>
/// <param name="Command">The name of the command, or the start of the hash of a script.</param>
/// <param name="Number">The one-based position among the calls with that command.</param>
internal sealed record RedisCall(string Command, int Number)
{
    public override string ToString() => $"call {Number} of {Command}";
}
