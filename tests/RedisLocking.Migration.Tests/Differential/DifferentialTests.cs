using RedisLocking.TestSupport;
using StackExchange.Redis;

namespace RedisLocking.Migration.Tests.Differential;

/// <summary>Runs generated programs on the original libraries and on the adapters. Every difference must be listed in the documentation.</summary>
/// <remarks>These tests change the size of the thread pool, and other tests block it, so they don't run in parallel with other tests.</remarks>
[Tier.System]
[Collection(typeof(DifferentialTests))]
[CollectionDefinition(DisableParallelization = true)]
public sealed class DifferentialTests : IDisposable
{
    private const int MinThreads = 64;

    private static readonly int[] Seeds = [1, 2, 3, 4, 5, 6];

    private static readonly DocumentedDifference[] DocumentedDifferences =
    [
        new("The host shuts down while a lock is held", ProgramRun.HolderAfterShutdown, Original: "Acquired", Adapter: "Lost"),
        new("The host shuts down while a lock is held", ProgramRun.HolderAfterShutdown, Original: "Acquired", Adapter: "Expired"),
        new("A lock is disposed after the host", ProgramRun.LockAfterLateDisposal, Original: "Free", Adapter: "Held"),
    ];

    private readonly int _previousMinThreads;
    private readonly int _minIoThreads;

    // RedLock.net blocks a thread pool thread during each extension. With too few threads, the locks of all programs would expire.
    public DifferentialTests()
    {
        ThreadPool.GetMinThreads(out _previousMinThreads, out _minIoThreads);
        ThreadPool.SetMinThreads(Math.Max(MinThreads, _previousMinThreads), _minIoThreads);
    }

    public void Dispose() => ThreadPool.SetMinThreads(_previousMinThreads, _minIoThreads);

    [Fact]
    public Task Adapters_behave_like_the_original_libraries_except_for_the_documented_differences() => CompareAsync(Seeds);

    [Theory]
    [Tier.Campaign]
    [InlineData(100)]
    [InlineData(200)]
    [InlineData(300)]
    public Task Adapters_behave_like_the_original_libraries_for_additional_seeds(int firstSeed) => CompareAsync(Enumerable.Range(firstSeed, 15));

    [Theory]
    [InlineData(Library.DistributedLock)]
    [InlineData(Library.RedLock)]
    internal void Default_seeds_generate_every_operation(Library library)
    {
        var operations = Seeds.SelectMany(seed => LockProgram.Generate(library, seed).Steps).Select(step => step.Operation);

        operations.Distinct().ShouldBe(Enum.GetValues<Operation>(), ignoreOrder: true);
    }

    [Fact]
    public void Every_accepted_difference_has_a_row_in_the_migration_page()
    {
        var page = RepositoryRoot.Read("docs/switching.md");

        DocumentedDifferences.ShouldAllBe(difference => page.Contains($"\n| {difference.Row} |", StringComparison.Ordinal));
    }

    // The programs spend most of their time in delays, so they run concurrently.
    private static async Task CompareAsync(IEnumerable<int> seeds)
    {
        await using var server = await RedisServer.StartAsync();
        await using var connection = await ConnectionMultiplexer.ConnectAsync($"{server.ConnectionString},syncTimeout=30000,asyncTimeout=30000");
        var programs = seeds.SelectMany(seed => Enum.GetValues<Library>().Select(library => LockProgram.Generate(library, seed)));

        var differences = await Task.WhenAll(programs.Select(program => FindDifferenceAsync(program, connection)));

        string.Join('\n', differences.OfType<string>()).ShouldBeEmpty();
    }

    /// <summary>Describes the first undocumented difference, or returns null if there is none. Later differences might only be its consequences.</summary>
    private static async Task<string?> FindDifferenceAsync(LockProgram program, IConnectionMultiplexer connection)
    {
        var runs = await Task.WhenAll(
            ProgramRun.RunAsync(program, connection, usesAdapter: false),
            ProgramRun.RunAsync(program, connection, usesAdapter: true));

        var originalObservations = runs[0];
        var adapterObservations = runs[1];
        foreach (var (original, adapter) in originalObservations.Zip(adapterObservations))
        {
            if (original == adapter || DocumentedDifferences.Any(difference => difference.Matches(original, adapter)))
                continue;

            var operation = program.Steps[original.StepIndex].Operation;
            return $"{program.Library} {program.Kind}, seed {program.Seed}, {operation}: original {original}, adapter {adapter}";
        }

        adapterObservations.Count.ShouldBe(originalObservations.Count);
        return null;
    }

    /// <summary>Represents an accepted difference. <paramref name="Row"/> is the first cell of its row in the table of differences.</summary>
    private sealed record DocumentedDifference(string Row, string Subject, string Original, string Adapter)
    {
        public bool Matches(Observation original, Observation adapter) =>
            original.Subject == Subject && original.Value == Original && adapter == original with { Value = Adapter };
    }
}
