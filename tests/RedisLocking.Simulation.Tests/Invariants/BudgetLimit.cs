using RedisLocking.Leases;
using RedisLocking.Simulation.Tests.World;

namespace RedisLocking.Simulation.Tests.Invariants;

/// <summary>Calculates the documented upper bounds of LocalPassBudget, independently of the engine.</summary>
internal static class BudgetLimit
{
    private const int RoundTripsPerBudget = 3;
    private const int RecentCallCount = 16;

    private static readonly TimeSpan MaxDerivedBudget = TimeSpan.FromMilliseconds(20);

    /// <summary>Returns the bound that applies throughout a run.</summary>
    public static TimeSpan GetForRun(Scenario scenario) =>
        scenario.DerivesBudget ? Clamp(scenario.MaxTurn, scenario.LocalPassBudget, MaxDerivedBudget) : scenario.LocalPassBudget;

    /// <summary>Returns the bound for one confirmation of a lock entry, which depends on the round trips that the process had measured by then.</summary>
    public static TimeSpan GetForConfirmation(Scenario scenario, Process process, CompletedCall confirmation, LockEntry entry)
    {
        if (!scenario.DerivesBudget)
            return scenario.LocalPassBudget;

        var callCount = process.CompletedCalls.IndexOf(confirmation) + 1;
        if (callCount < RecentCallCount)
            return scenario.LocalPassBudget;

        // A promoted replica can reject calls at first. The engine's round trip then includes retries, which appear here as separate calls.
        if (scenario.Has(Fault.Failover))
            return GetForRun(scenario);

        var minRoundTrip = process.CompletedCalls
            .GetRange(callCount - RecentCallCount, RecentCallCount)
            .Where(completed => IsMeasuredExactly(completed.Call, entry))
            .Select(completed => completed.ArrivedAt - completed.SentAt)
            .DefaultIfEmpty(MaxDerivedBudget)
            .Min();
        return Clamp(RoundTripsPerBudget * minRoundTrip, scenario.LocalPassBudget, GetForRun(scenario));
    }

    // The engine measures a longer time than the network if a call waits for a batch or is resent with its script text. It can also ignore a reply
    // for another entry, which might already be released.
    private static bool IsMeasuredExactly(Call call, LockEntry entry) => call is { Script.Operation: "extend", HasText: false } && call.RefersTo(entry.Id);

    private static TimeSpan Clamp(TimeSpan value, TimeSpan min, TimeSpan max) => TimeSpan.FromTicks(Math.Clamp(value.Ticks, min.Ticks, max.Ticks));
}
