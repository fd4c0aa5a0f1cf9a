namespace RedisLocking.Server.Elections;

/// <summary>The leader of an election.</summary>
/// <param name="Name">The election.</param>
/// <param name="Value">The latest value of the leader.</param>
/// <param name="Token">The fencing token of the leadership, which is greater than the tokens of all previous leaders.</param>
/// <param name="Since">When the leader first proclaimed a value.</param>
internal sealed record LeaderAnswer(string Name, string Value, FencingToken Token, DateTimeOffset Since)
{
    public static LeaderAnswer From(LockName name, LeaderInfo leader) => new(name.Value, leader.Value, leader.FencingToken, leader.Since);
}

/// <summary>An election without a leader.</summary>
/// <param name="Name">The election.</param>
internal sealed record VacancyAnswer(string Name);
