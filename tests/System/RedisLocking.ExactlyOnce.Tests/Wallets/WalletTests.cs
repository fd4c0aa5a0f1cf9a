extern alias wallet;

using System.Data.Common;
using System.Net;
using MediatR;
using Microsoft.AspNetCore.Mvc.Testing;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Npgsql;
using RedisLocking.Jobs;
using RedisLocking.Testing;
using RedisLocking.TestSupport;
using wallet::Wallet;
using wallet::Wallet.Background;
using wallet::Wallet.Transfers;

namespace RedisLocking.ExactlyOnce.Tests.Wallets;

/// <summary>Tests samples/Wallet, which docs/web/mediatr-wallet.md shows, with two instances on PostgreSQL.</summary>
public sealed class WalletTests : IClassFixture<PostgresServerFixture>, IAsyncDisposable
{
    private const string AdasLock = "tenant:north:account:1";
    private const string BobsLock = "tenant:north:account:2";
    private const int PoolSize = 3;

    private readonly ManualTime _time = new(new DateTimeOffset(2030, 1, 15, 0, 0, 0, TimeSpan.Zero));
    private readonly RecordedLog _warnings = new(LogLevel.Warning);
    private readonly SaveHook _saves = new();
    private readonly TestLocks _locks;
    private readonly IDisposable _otherLeader;
    private readonly string _connectionString;
    private readonly WebApplicationFactory<wallet::Program> _factory = new();
    private readonly WebApplicationFactory<wallet::Program> _first;
    private readonly WebApplicationFactory<wallet::Program> _second;

    public WalletTests(PostgresServerFixture postgres)
    {
        _locks = new TestLocks(_time);
        _otherLeader = _locks.Hold("outbox");
        _connectionString = $"{postgres.Server.ConnectionString};Database=wallet_{Guid.NewGuid():N};Maximum Pool Size={PoolSize}";
        _first = Start(_saves);
        _second = Start(_saves);
    }

    public async ValueTask DisposeAsync()
    {
        await _factory.DisposeAsync();
        await _locks.DisposeAsync();
        _warnings.Dispose();
    }

    [Fact]
    public async Task Concurrent_transfers_do_not_exceed_the_daily_limit()
    {
        List<Task<HttpResponseMessage>> transfers;
        using (_locks.Hold(AdasLock))
        {
            transfers = [SendAsync(_first, amount: 600), SendAsync(_second, amount: 600)];
            await WaitForWaitersAsync(count: 2);
        }

        var responses = await Task.WhenAll(transfers);

        responses.Select(response => response.StatusCode).ShouldBe([HttpStatusCode.OK, HttpStatusCode.BadRequest], ignoreOrder: true);
        (await GetBalancesAsync()).ShouldBe([1400, 700]);
        GetWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Retry_is_replayed_and_the_same_key_runs_separately_for_another_tenant()
    {
        var id = await GetIdAsync(SendAsync(_first, amount: 10, key: "a"));

        (await GetIdAsync(SendAsync(_second, amount: 10, key: "a"))).ShouldBe(id);
        (await GetIdAsync(SendAsync(_second, amount: 10, key: "a", tenant: "south"))).ShouldNotBe(id);
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
        (await GetBalancesAsync("south")).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Conflict_returns_409_with_Retry_After_and_the_retry_runs()
    {
        using (_locks.Hold(AdasLock))
        {
            var transfer = SendAsync(_first, amount: 10, key: "a");
            await WaitForWaitersAsync(count: 1);
            await TimeOutWaitersAsync();

            var response = await transfer;
            response.StatusCode.ShouldBe(HttpStatusCode.Conflict);
            response.Headers.RetryAfter.ShouldNotBeNull().Delta.ShouldNotBeNull().ShouldBeGreaterThan(TimeSpan.Zero);
        }

        (await SendAsync(_second, amount: 10, key: "a")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Connection_failure_during_the_save_runs_the_handler_again_and_transfers_the_amount_once()
    {
        var hasFailed = false;
        _saves.RunBeforeNext(async db => hasFailed = await TerminateSessionAsync(db));

        (await SendAsync(_first, amount: 10)).StatusCode.ShouldBe(HttpStatusCode.OK);

        hasFailed.ShouldBeTrue();
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Commit_whose_reply_is_lost_is_repeated_by_neither_the_strategy_nor_the_client()
    {
        var commits = new LostCommitReply();
        var failing = Start(commits);
        commits.LoseNext();

        (await SendAsync(failing, amount: 10, key: "a")).StatusCode.ShouldBe(HttpStatusCode.InternalServerError);

        (await SendAsync(_second, amount: 10, key: "a")).StatusCode.ShouldBe(HttpStatusCode.Gone);
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Retry_after_a_failed_save_transfers_the_amount_once()
    {
        _saves.RunBeforeNext(_ => throw new IOException("The save failed."));
        (await SendAsync(_first, amount: 10, key: "a")).StatusCode.ShouldBe(HttpStatusCode.InternalServerError);

        (await SendAsync(_second, amount: 10, key: "a")).StatusCode.ShouldBe(HttpStatusCode.OK);
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task User_can_neither_send_nor_refund_the_money_of_another_user()
    {
        var id = await GetIdAsync(SendAsync(_first, amount: 10));

        (await SendAsync(_first, amount: 10, user: "bob")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await RefundAsync(_first, id, user: "ada")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await RefundAsync(_first, id, tenant: "south")).StatusCode.ShouldBe(HttpStatusCode.NotFound);
        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Refunds_that_wait_for_a_loaded_name_occupy_no_connection_and_only_one_succeeds()
    {
        var id = await GetIdAsync(SendAsync(_first, amount: 10));
        List<Task<HttpResponseMessage>> refunds;
        using (_locks.Hold(AdasLock))
        {
            refunds = [.. Enumerable.Range(0, 3 * PoolSize).Select(_ => RefundAsync(_first, id))];
            await WaitForWaitersAsync(refunds.Count);

            (await SendAsync(_first, amount: 10, tenant: "south")).StatusCode.ShouldBe(HttpStatusCode.OK);
        }

        (await Task.WhenAll(refunds)).Count(response => response.IsSuccessStatusCode).ShouldBe(1);
        (await GetBalancesAsync()).ShouldBe([2000, 100]);
        GetWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Paused_refund_stores_nothing_after_a_newer_holder_has_used_the_accounts()
    {
        var id = await GetIdAsync(SendAsync(_first, amount: 10));
        TaskCompletionSource isPaused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource mayResume = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _saves.RunBeforeNext(_ =>
        {
            isPaused.SetResult();
            return mayResume.Task;
        });
        var paused = RefundAsync(_first, id);
        await isPaused.Task.WithTestTimeout();

        _locks.Lose(AdasLock);
        _locks.Lose(BobsLock);
        (await SendAsync(_second, amount: 70)).StatusCode.ShouldBe(HttpStatusCode.OK);
        mayResume.SetResult();

        (await paused.WithTestTimeout()).StatusCode.ShouldBe(HttpStatusCode.ServiceUnavailable);
        (await GetBalancesAsync()).ShouldBe([1920, 180]);
    }

    [Fact]
    public async Task Behavior_saves_in_the_transaction_of_the_sender()
    {
        await using var scope = _first.Services.CreateAsyncScope();
        var database = scope.ServiceProvider.GetRequiredService<WalletDb>().Database;

        await database.CreateExecutionStrategy().ExecuteAsync(async () =>
        {
            await using var transaction = await database.BeginTransactionAsync();
            var result = await scope.ServiceProvider.GetRequiredService<ISender>().Send(new SendMoney("north", From: 1, To: 2, Amount: 10));
            (result is Transfer).ShouldBeTrue();
            (await GetBalancesAsync()).ShouldBe([2000, 100]);
            await transaction.CommitAsync();
        });

        (await GetBalancesAsync()).ShouldBe([1990, 110]);
    }

    [Fact]
    public async Task Job_fails_if_an_account_is_busy_and_its_next_attempt_charges_only_that_account()
    {
        using (_locks.Hold(AdasLock))
        {
            var attempt = RunJobAsync();
            await WaitForWaitersAsync(count: 1);
            await TimeOutWaitersAsync();

            await Should.ThrowAsync<InvalidOperationException>(attempt);
            (await GetBalancesAsync()).ShouldBe([2000, 99]);
        }

        await RunJobAsync();

        (await GetBalancesAsync()).ShouldBe([1999, 99]);
        (await GetBalancesAsync("south")).ShouldBe([1999, 99]);
        GetWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Outbox_is_sent_only_after_the_simulated_leader_has_resigned()
    {
        await GetIdAsync(SendAsync(_first, amount: 10));
        await Eventually.BecomesTrueAsync(async () => await _locks.Administration.FindAsync("outbox") is { Waiters: 2 }, "both instances campaign");
        (await QueryAsync(db => db.Outbox.CountAsync())).ShouldBe(1);

        _otherLeader.Dispose();

        await Eventually.BecomesTrueAsync(async () => !await QueryAsync(db => db.Outbox.AnyAsync()), "the message is sent");
        GetWarnings().ShouldBeEmpty();
    }

    private static async Task<HttpResponseMessage> SendAsync(
        WebApplicationFactory<wallet::Program> app, int amount, string? key = null, string tenant = "north", string user = "ada")
    {
        using var client = app.CreateClient().SignIn(tenant, user);
        client.DefaultRequestHeaders.Add("Idempotency-Key", key ?? Guid.NewGuid().ToString());
        return await client.PostAsJsonAsync("/transfers", new TransferForm(From: 1, To: 2, amount));
    }

    private static async Task<HttpResponseMessage> RefundAsync(
        WebApplicationFactory<wallet::Program> app, Guid id, string tenant = "north", string user = "bob")
    {
        using var client = app.CreateClient().SignIn(tenant, user);
        return await client.PostAsync($"/transfers/{id}/refund", content: null);
    }

    private static async Task<Guid> GetIdAsync(Task<HttpResponseMessage> pendingResponse)
    {
        using var response = await pendingResponse;
        var transfer = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<Transfer>();
        return transfer.ShouldNotBeNull().Id;
    }

    private WebApplicationFactory<wallet::Program> Start(IInterceptor interceptor)
    {
        var app = _factory.WithWebHostBuilder(host => host.UseSetting("ConnectionStrings:Wallet", _connectionString).ConfigureTestServices(services =>
        {
            services.AddTestLocking(_locks).AddSingleton<ILoggerFactory>(_warnings);
            services.ConfigureDbContext<WalletDb>(options => options
                .ConfigureWarnings(warnings => warnings.Ignore(CoreEventId.ManyServiceProvidersCreatedWarning))
                .AddInterceptors(interceptor));
        }));
        app.StartServer();
        return app;
    }

    // At startup, each instance reports the locked requests of the other applications that this test project references.
    private IEnumerable<string> GetWarnings() => _warnings.Lines.Where(line =>
        !line.StartsWith("The handlers of the locked requests", StringComparison.Ordinal) || line.Contains("Wallet.", StringComparison.Ordinal));

    private Task<bool> TerminateSessionAsync(DbContext victim)
    {
        var processId = ((NpgsqlConnection)victim.Database.GetDbConnection()).ProcessID;
        return QueryAsync(db => db.Database.SqlQuery<bool>($"SELECT pg_terminate_backend({processId}, 60000) AS \"Value\"").SingleAsync());
    }

    private async Task RunJobAsync()
    {
        await using var lease = await _locks.Mutex("test-job").AcquireAsync(TimeSpan.Zero);
        await using var scope = _first.Services.CreateAsyncScope();
        var job = scope.ServiceProvider.GetRequiredService<MonthlyFees>();
        await lease.RunWithFenceAsync(() => job.RunAsync(new JobRun(_time.GetUtcNow(), Attempt: 1, lease), lease.Lost));
    }

    private async Task<long> CountWaitersAsync() => (await _locks.Administration.FindAsync(AdasLock))?.Waiters ?? 0;

    private Task WaitForWaitersAsync(int count) =>
        Eventually.BecomesTrueAsync(async () => await CountWaitersAsync() == count, $"{count} requests wait for the lock");

    private Task TimeOutWaitersAsync() => Eventually.BecomesTrueAsync(
        async () =>
        {
            _time.Advance(TimeSpan.FromSeconds(1));
            return await CountWaitersAsync() == 0;
        },
        "the wait times out");

    private Task<List<decimal>> GetBalancesAsync(string tenant = "north") =>
        QueryAsync(db => db.Accounts.Where(a => a.TenantId == tenant).OrderBy(a => a.Id).Select(a => a.Balance).ToListAsync());

    private async Task<T> QueryAsync<T>(Func<WalletDb, Task<T>> query)
    {
        await using var scope = _second.Services.CreateAsyncScope();
        return await query(scope.ServiceProvider.GetRequiredService<WalletDb>());
    }

    private sealed class SaveHook : SaveChangesInterceptor
    {
        private Func<DbContext, Task>? _beforeNext;

        public void RunBeforeNext(Func<DbContext, Task> action) => Volatile.Write(ref _beforeNext, action);

        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            if (Interlocked.Exchange(ref _beforeNext, null) is { } action)
                await action(eventData.Context!);
            return result;
        }
    }

    /// <summary>Throws the driver's transient exception after a commit has succeeded.</summary>
    private sealed class LostCommitReply : DbTransactionInterceptor
    {
        private int _pending;

        public void LoseNext() => Volatile.Write(ref _pending, 1);

        public override Task TransactionCommittedAsync(
            DbTransaction transaction, TransactionEndEventData eventData, CancellationToken cancellationToken = default) =>
            Interlocked.Exchange(ref _pending, 0) == 0 ? Task.CompletedTask : throw new NpgsqlException("The connection is broken.", new IOException());
    }
}
