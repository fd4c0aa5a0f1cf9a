namespace RedisLocking.EntityFrameworkCore.Tests.Oracle;

/// <summary>
/// Removes parts of a failing handler for as long as it still fails. CsCheck's built-in shrinking generates new handlers at random, which needs too many runs
/// for a database and isn't reproducible.
/// </summary>
internal static class HandlerShrinker
{
    public static async Task<Finding> ShrinkAsync(Finding finding, Func<Handler, Task<Finding?>> check)
    {
        foreach (var smaller in GetSmallerVariants(finding.Handler))
        {
            var found = await check(smaller);
            if (found is not null && found.Rule == finding.Rule)
                return await ShrinkAsync(found, check);
        }

        return finding;
    }

    private static IEnumerable<Handler> GetSmallerVariants(Handler handler)
    {
        foreach (var steps in GetSmallerVariants(handler.Steps))
            yield return handler with { Steps = steps };
        foreach (var setting in Enum.GetValues<Settings>().Where(setting => setting != Settings.None && handler.Has(setting)))
            yield return handler with { Settings = handler.Settings & ~setting };
        if (handler.Mapping != Mapping.Simple)
            yield return handler with { Mapping = Mapping.Simple };
    }

    // Removals come first, because they shrink a handler the most.
    private static IEnumerable<Step[]> GetSmallerVariants(IReadOnlyList<Step> steps)
    {
        for (var index = 0; index < steps.Count; index++)
            yield return Replace(steps, index, []);

        for (var index = 0; index < steps.Count; index++)
        {
            foreach (var replacement in GetReplacements(steps[index]))
                yield return Replace(steps, index, replacement);
        }
    }

    private static IEnumerable<IReadOnlyList<Step>> GetReplacements(Step step)
    {
        if (step.Body.Count > 0)
            yield return step.Body;
        foreach (var body in GetSmallerVariants(step.Body))
            yield return [step with { Body = body }];
        if (step.Operation != Blocks.Commit && Blocks.Transactions.Contains(step.Operation))
            yield return [step with { Operation = Blocks.Commit }];
        if (step.Operation == Blocks.LockOnly)
            yield return [step with { Operation = Blocks.Lock }];
        if (step.IsAsync)
            yield return [step with { IsAsync = false }];
    }

    private static Step[] Replace(IReadOnlyList<Step> steps, int index, IReadOnlyList<Step> replacement) =>
        [.. steps.Take(index), .. replacement, .. steps.Skip(index + 1)];
}
