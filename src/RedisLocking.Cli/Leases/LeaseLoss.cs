namespace RedisLocking.Cli.Leases;

/// <summary>Describes why a lease is lost or about to be lost, and how long its command can still run.</summary>
/// <param name="Reason">The reason, as a clause. It's also the <c>why</c> value of the <c>lost</c> event in the JSON output.</param>
/// <param name="Remaining">The time within which the command must exit.</param>
internal sealed record LeaseLoss(string Reason, TimeSpan Remaining);
