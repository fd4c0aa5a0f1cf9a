using RedisLocking.TestSupport;

namespace RedisLocking.AspNetCore.Tests.Idempotency;

/// <summary>Verifies what is stored, sent, and reported in every <see cref="Situation"/>. Set <c>UPDATE_ANSWER_TABLE=1</c> to regenerate the table.</summary>
[Tier.System, CpuIntensive]
public sealed class AnswerTableTests
{
    private const string TablePath = "tests/RedisLocking.AspNetCore.Tests/Idempotency/Decisions/AnswerTable.txt";
    private const string Nothing = RequestSimulator.Nothing;
    private const string FailedAfterCommit = RequestSimulator.FailedAfterCommit;

    private static readonly Lazy<Task<List<(Situation Situation, Outcome Outcome)>>> Simulations = new(() => Task.Run(SimulateAllAsync));

    [Fact]
    public async Task Every_idempotency_situation_matches_the_decision_table()
    {
        var rows = await Simulations.Value;
        string[] names = ["start", "has committed", "discards", "keeps with data", "transaction", "status", "body", "interruption", "store"];
        string[] namesWithRelease = [.. names, "awaits release"];

        var table = string.Join(
            '\n',
            FormatSection("What the transaction commits", names, outcome => outcome.InTransaction),
            FormatSection("Whether the client awaits the release. It does unless the response is final", names, outcome => $"{outcome.AwaitsRelease}"),
            FormatSection("What is stored after the endpoint", namesWithRelease, outcome => outcome.Stored),
            FormatSection("What the client gets", namesWithRelease, outcome => outcome.Sent),
            FormatSection("What is counted and logged", namesWithRelease, outcome => outcome.Reported));

        if (Environment.GetEnvironmentVariable("UPDATE_ANSWER_TABLE") == "1")
            await File.WriteAllTextAsync(Path.Combine(RepositoryRoot.Path, TablePath), table);
        table.ShouldBe(RepositoryRoot.Read(TablePath));

        string FormatSection(string title, string[] columns, Func<Outcome, string> getResult)
        {
            var tableRows = rows.Select(row => (GetFacts(row.Situation, row.Outcome), getResult(row.Outcome)));
            return $"# {title}{DecisionTree.Format(columns, [.. tableRows])}\n";
        }
    }

    [Fact]
    public async Task A_success_whose_commit_failed_is_never_stored()
    {
        var failed = (await Simulations.Value)
            .Where(row => row.Situation.Transaction is TransactionKind.CommitThrows or TransactionKind.CommitOutage or TransactionKind.CommitLost);

        failed.ShouldAllBe(row => row.Outcome.InTransaction == Nothing && (row.Outcome.Stored == Nothing || row.Outcome.Stored == FailedAfterCommit));
    }

    [Fact]
    public async Task Failure_after_a_commit_keeps_the_key_unless_the_application_requests_a_retry()
    {
        var failed = (await Simulations.Value)
            .Where(row => row.Situation is { Start: StartKind.Handler, HasCommitted: true, Discards: false, KeepsWithData: false })
            .Where(row => row.Situation.Transaction is TransactionKind.None or TransactionKind.HandlerThrows or TransactionKind.Returns422)
            .Where(row => row.Situation is { Status: 500 } or { Interruption: not (InterruptionKind.None or InterruptionKind.Disconnect) }).ToList();

        failed.ShouldNotBeEmpty();
        failed.ShouldAllBe(row => row.Outcome.Stored != Nothing);
    }

    [Fact]
    public async Task Key_is_kept_only_after_a_commit_and_never_in_place_of_a_response_in_the_transaction()
    {
        var kept = (await Simulations.Value).Where(row => row.Outcome.Stored == FailedAfterCommit).ToList();

        kept.ShouldAllBe(row => row.Situation.HasCommitted && !row.Outcome.InTransaction.StartsWith("data and", StringComparison.Ordinal));
        kept.ShouldNotContain(row => row.Situation.Status == 503 && row.Situation.Transaction == TransactionKind.None
            && row.Situation.Interruption == InterruptionKind.None);
    }

    [Fact]
    public async Task Commit_changes_nothing_for_a_successful_request()
    {
        var successes = (await Simulations.Value)
            .Where(row => row.Situation is { Start: StartKind.Handler or StartKind.OnceHandler, Status: 201, Interruption: InterruptionKind.None })
            .Where(row => row.Situation is { Body: BodyKind.Complete, Transaction: TransactionKind.None or TransactionKind.Commits })
            .ToDictionary();

        successes.ShouldAllBe(row => row.Value == successes[row.Key.WithoutCommit()]);
    }

    // AtMostOnce can store a response even after a rollback, because a handler that has started must not run again.
    [Fact]
    public async Task Success_that_hides_a_failure_is_rolled_back_and_stored_only_with_AtMostOnce()
    {
        var hidden = (await Simulations.Value).Where(row => row.Situation.Transaction is TransactionKind.FilterHidesFailure);

        hidden.ShouldAllBe(row => row.Outcome.InTransaction == Nothing && (row.Outcome.Stored == Nothing || row.Situation.IsAtMostOnce));
    }

    [Fact]
    public async Task Committed_response_is_never_replaced_by_an_error_and_never_loses_its_body()
    {
        var storedAfterCommit = (await Simulations.Value)
            .Where(row => row.Outcome.InTransaction.StartsWith("data and", StringComparison.Ordinal) && row.Outcome.Stored != Nothing).ToList();

        storedAfterCommit.ShouldNotBeEmpty();
        storedAfterCommit.ShouldAllBe(row => row.Situation.Status < 400);
        storedAfterCommit.ShouldAllBe(row => row.Outcome.Stored == "the response" || row.Outcome.InTransaction == "data and the status");
    }

    [Fact]
    public async Task Client_never_receives_a_response_that_is_truncated_or_rejected_by_the_store()
    {
        var responded = (await Simulations.Value).Where(row => row.Outcome.Sent.StartsWith("the response", StringComparison.Ordinal));

        // After a commit and a failure, the store receives only the record for retries, and not the response.
        responded.ShouldAllBe(row => row.Situation.Body == BodyKind.Complete);
        responded.ShouldAllBe(row => row.Situation.Store != StoreKind.Rejects || row.Outcome.Stored == FailedAfterCommit);
    }

    [Fact]
    public async Task Keeping_the_key_after_a_commit_does_not_change_the_response_to_the_first_request()
    {
        var outcomes = (await Simulations.Value).ToDictionary();

        foreach (var (situation, outcome) in outcomes.Where(row => row.Value.Stored == FailedAfterCommit))
            outcome.Sent.ShouldBe(outcomes[situation.WithoutCommit() with { Store = StoreKind.Accepts }].Sent);
    }

    private static async Task<List<(Situation, Outcome)>> SimulateAllAsync()
    {
        using var simulator = new RequestSimulator();
        List<(Situation, Outcome)> rows = [];
        foreach (var situation in Situation.All)
        {
            var outcome = await simulator.SimulateAsync(situation);
            rows.Add((situation, outcome));

            // A store failure can change the outcome only if the request tried to store something.
            if (outcome.Stored == Nothing)
                continue;

            foreach (var failing in (Situation[])[situation with { Store = StoreKind.Rejects }, situation with { Store = StoreKind.Outage }])
            {
                var failingOutcome = await simulator.SimulateAsync(failing);
                rows.Add((failing, failingOutcome));
            }
        }

        return rows;
    }

    private static string[] GetFacts(Situation situation, Outcome outcome) =>
    [
        $"{situation.Start}", $"{situation.HasCommitted}", $"{situation.Discards}", $"{situation.KeepsWithData}", $"{situation.Transaction}",
        $"{situation.Status}", $"{situation.Body}", $"{situation.Interruption}", $"{situation.Store}", $"{outcome.AwaitsRelease}",
    ];
}
