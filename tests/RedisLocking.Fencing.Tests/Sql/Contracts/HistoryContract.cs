using System.Data.Common;
using RedisLocking.TestSupport;

namespace RedisLocking.Fencing.Tests.Sql;

/// <summary>Tests the overall guarantee: in commit order, fencing tokens never decrease.</summary>
public abstract class HistoryContract(Driver driver)
{
    private const int TransactionCount = 200;
    private const int MaxConcurrency = 20;
    private const int ResourceCount = 4;
    private const int TokenRange = 60;
    private const int MaxTokenJitter = 20;
    private const int MySqlDeadlockError = 1213;

    [Fact]
    public async Task Committed_tokens_never_decrease_with_concurrent_holders()
    {
        var output = TestContext.Current.TestOutputHelper!;
        var seed = Environment.TickCount;
        output.WriteLine($"seed {seed}");
        await using var database = await TestDatabase.CreateAsync(driver);
        var leases = GenerateLeases(new Random(seed));
        using var throttle = new SemaphoreSlim(MaxConcurrency);

        var outcomes = await Task.WhenAll(Enumerable.Range(0, TransactionCount).Select(async number =>
        {
            await throttle.WaitAsync();
            try
            {
                return await WriteAsync(database, leases[number], new Random(seed + number));
            }
            finally
            {
                throttle.Release();
            }
        })).WithTestTimeout();

        output.WriteLine(string.Join(", ", outcomes.CountBy(outcome => outcome)));
        outcomes.ShouldContain(Outcome.Committed);
        for (var resource = 0; resource < ResourceCount; resource++)
        {
            var tokens = await database.ReadTokensAsync(GetLockName(resource));
            tokens.ShouldBe(tokens.Order());
        }
    }

    private enum Outcome
    {
        Committed,
        RolledBack,
        Rejected,
        Deadlock,
    }

    private static string GetLockName(int resource) => $"order:{resource}";

    // Tokens mostly increase, but some arrive late, as they would from paused holders. Some leases write twice.
    private static List<TestLease> GenerateLeases(Random random)
    {
        var leases = new List<TestLease>();
        for (var number = 0; number < TransactionCount; number++)
        {
            var reusesLease = number > 0 && random.Next(5) == 0;
            if (reusesLease)
            {
                leases.Add(leases[random.Next(number)]);
            }
            else
            {
                var name = GetLockName(random.Next(ResourceCount));
                var token = (number * TokenRange / TransactionCount) + random.Next(-MaxTokenJitter, MaxTokenJitter);
                leases.Add(new TestLease(name, Math.Max(1, token)));
            }
        }

        return leases;
    }

    private static async Task<Outcome> WriteAsync(TestDatabase database, TestLease lease, Random random)
    {
        await using var writer = await database.BeginAsync();
        try
        {
            await database.Fence.GuardAsync(writer.Transaction, lease);
        }
        catch (LockLostException)
        {
            return Outcome.Rejected;
        }
        catch (DbException failure) when (failure.Data["Server Error Code"] is MySqlDeadlockError)
        {
            // On MySQL, two transactions were waiting for the first row of a lock, whose insert was then rolled back.
            return Outcome.Deadlock;
        }

        var writeCount = random.Next(1, 4);
        for (var write = 0; write < writeCount; write++)
            await writer.WriteAsync(lease);

        var rollsBack = random.Next(5) == 0;
        if (rollsBack)
            return Outcome.RolledBack;
        await writer.CommitAsync();
        return Outcome.Committed;
    }
}
