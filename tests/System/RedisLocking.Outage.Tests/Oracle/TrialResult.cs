using RedisLocking.Outage.Tests.Faults;

namespace RedisLocking.Outage.Tests.Oracle;

/// <summary>Represents the outcome of a <see cref="Trial"/>.</summary>
/// <param name="Lines">The lines of the transcript.</param>
/// <param name="Calls">The Redis calls of the operation.</param>
/// <param name="IsComplete">Whether all steps ran. It's false if a step failed as its <see cref="StepKind"/> allows.</param>
/// <param name="WasFaultInjected">Whether the operation made the call for which a fault was planned.</param>
internal sealed record TrialResult(string[] Lines, RedisCall[] Calls, bool IsComplete, bool WasFaultInjected)
{
    /// <summary>Returns whether the steps that ran had the expected results.</summary>
    public bool Matches(string[] expected) => Lines.SequenceEqual(IsComplete ? expected : expected.Take(Lines.Length));
}
