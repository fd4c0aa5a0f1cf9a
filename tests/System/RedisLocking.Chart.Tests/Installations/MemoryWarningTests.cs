using RedisLocking.Chart.Tests.Tools;

namespace RedisLocking.Chart.Tests.Installations;

/// <summary>
/// Tests that a memory limit that is too small for the waiters causes a warning instead of an error, so that existing installations can be upgraded.
/// </summary>
public sealed class MemoryWarningTests(ChartTools tools)
{
    [Theory]
    [InlineData("128Mi", 10_000, 2_808, "456Mi")]
    [InlineData("134217728", 10_000, 2_808, "456Mi")]
    [InlineData("455Mi", 10_000, 9_984, "456Mi")]
    [InlineData("1Gi", 100_000, 22_469, "4558Mi")]
    public async Task Notes_warn_about_a_small_memory_limit_and_both_remedies_remove_the_warning(
        string memory, int maxWaiting, int capacity, string requiredMemory)
    {
        var notes = await RenderNotesAsync(memory, maxWaiting);

        notes.ShouldContain($"WARNING: resources.limits.memory allows about {capacity} waiting requests per pod, but limits.maxWaiting is {maxWaiting}.");
        notes.ShouldContain($"Set resources.limits.memory to {requiredMemory} or more, or limits.maxWaiting to {capacity} or less.");
        (await RenderNotesAsync(requiredMemory, maxWaiting)).ShouldNotContain("WARNING");
        (await RenderNotesAsync(memory, capacity)).ShouldNotContain("WARNING");
    }

    [Theory]
    [InlineData("")]
    [InlineData("{ resources: null, limits: { maxWaiting: 100000 } }")]
    [InlineData("{ resources: { limits: null }, limits: { maxWaiting: 100000 } }")]
    [InlineData("{ resources: { limits: { memory: 0 } }, limits: { maxWaiting: 100000 } }")]
    public async Task Notes_have_no_warning_with_the_defaults_or_without_a_memory_limit(string values) =>
        (await tools.RenderNotesAsync(values)).ShouldNotContain("WARNING");

    private Task<string> RenderNotesAsync(string memory, int maxWaiting) => tools.RenderNotesAsync($$"""
        resources: { limits: { memory: {{memory}} } }
        limits: { maxWaiting: {{maxWaiting}} }
        """);
}
