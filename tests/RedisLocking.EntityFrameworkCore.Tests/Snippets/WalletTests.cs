using System.Globalization;
using System.Net;
using System.Security.Claims;
using MediatR;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.TestHost;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Snippets;

/// <summary>Tests the application in docs/web/mediatr-wallet.md with two instances on PostgreSQL.</summary>
[Tier.System]
public sealed class WalletTests(Databases databases) : IAsyncLifetime
{
    private const int North = 1;
    private const int South = 2;
    private const int Ada = 7;

    private readonly TestLocks _locks = new();
    private readonly RecordedLog _warnings = new(LogLevel.Warning);
    private readonly SaveHook _saves = new();
    private WebApplication _first = null!;
    private WebApplication _second = null!;

    public async ValueTask InitializeAsync()
    {
        var database = await databases.NewAsync(Provider.PostgreSql);
        _first = await StartAsync(database);
        _second = await StartAsync(database);
    }

    public async ValueTask DisposeAsync()
    {
        await _first.DisposeAsync();
        await _second.DisposeAsync();
        await _locks.DisposeAsync();
        _warnings.Dispose();
    }

    [Fact]
    public async Task Transfers_that_were_all_authorized_before_the_lock_do_not_overdraw_the_account()
    {
        const string name = "tenant:1:account:1";
        List<Task<HttpStatusCode>> transfers;
        using (_locks.Hold(name))
        {
            transfers = [PostAsync(_first, amount: 60), PostAsync(_second, amount: 60)];
            await Eventually.BecomesTrueAsync(async () => await _locks.Administration.FindAsync(name) is { Waiters: 2 }, "both transfers wait for the lock");
        }

        (await Task.WhenAll(transfers)).ShouldBe([HttpStatusCode.NoContent, HttpStatusCode.BadRequest], ignoreOrder: true);
        (await GetBalancesAsync(North)).ShouldBe([40, 160]);
        GetWalletWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Retry_is_replayed_and_the_same_key_runs_separately_for_another_tenant()
    {
        (await PostAsync(_first, amount: 10, key: "a")).ShouldBe(HttpStatusCode.NoContent);
        (await PostAsync(_second, amount: 10, key: "a")).ShouldBe(HttpStatusCode.NoContent);
        (await PostAsync(_second, amount: 10, key: "a", tenantId: South)).ShouldBe(HttpStatusCode.NoContent);

        (await GetBalancesAsync(North)).ShouldBe([90, 110]);
        (await GetBalancesAsync(South)).ShouldBe([90, 110]);
        GetWalletWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Retry_after_a_failed_save_transfers_the_amount_once()
    {
        _saves.RunBeforeNext(() => throw new IOException("The database is unavailable."));
        await Should.ThrowAsync<IOException>(() => PostAsync(_first, amount: 10, key: "a"));

        (await PostAsync(_second, amount: 10, key: "a")).ShouldBe(HttpStatusCode.NoContent);
        (await GetBalancesAsync(North)).ShouldBe([90, 110]);
    }

    [Fact]
    public async Task User_cannot_transfer_from_the_account_of_another_user()
    {
        (await PostAsync(_first, amount: 10, userId: Ada + 1)).ShouldBe(HttpStatusCode.NotFound);
        (await GetBalancesAsync(North)).ShouldBe([100, 100]);
    }

    [Fact]
    public async Task Behavior_commits_a_command_that_is_sent_outside_an_HTTP_request()
    {
        (await SendAsync(_first, new Transfer(North, From: 1, To: 2, Amount: 10))).ShouldBeTrue();
        (await SendAsync(_first, new Transfer(North, From: 1, To: 1, Amount: 10))).ShouldBeTrue();

        (await GetBalancesAsync(North)).ShouldBe([90, 110]);
        GetWalletWarnings().ShouldBeEmpty();
    }

    [Fact]
    public async Task Paused_command_stores_nothing_after_a_newer_holder_has_used_the_accounts()
    {
        TaskCompletionSource isPaused = new(TaskCreationOptions.RunContinuationsAsynchronously);
        TaskCompletionSource mayResume = new(TaskCreationOptions.RunContinuationsAsynchronously);
        _saves.RunBeforeNext(() =>
        {
            isPaused.SetResult();
            return mayResume.Task;
        });
        var paused = SendAsync(_first, new Transfer(North, From: 1, To: 2, Amount: 60));
        await isPaused.Task.WithTestTimeout();

        _locks.Lose("tenant:1:account:1");
        _locks.Lose("tenant:1:account:2");
        (await PostAsync(_second, amount: 70)).ShouldBe(HttpStatusCode.NoContent);
        mayResume.SetResult();

        await Should.ThrowAsync<LockLostException>(paused.WithTestTimeout());
        (await GetBalancesAsync(North)).ShouldBe([30, 170]);
    }

    private static async Task<HttpStatusCode> PostAsync(WebApplication app, int amount, string? key = null, int tenantId = North, int userId = Ada)
    {
        using var client = app.GetTestClient();
        client.DefaultRequestHeaders.Add("Idempotency-Key", key ?? Guid.NewGuid().ToString());
        client.DefaultRequestHeaders.Add("Claims", string.Create(CultureInfo.InvariantCulture, $"{tenantId} {userId}"));
        using var response = await client.PostAsJsonAsync("/transfers", new TransferForm(From: 1, To: 2, amount));
        return response.StatusCode;
    }

    private static async Task<bool> SendAsync(WebApplication app, Transfer transfer)
    {
        await using var scope = app.Services.CreateAsyncScope();
        return await scope.ServiceProvider.GetRequiredService<ISender>().Send(transfer);
    }

    private static Task AuthenticateAsync(HttpContext context, RequestDelegate next)
    {
        var values = context.Request.Headers["Claims"].ToString().Split(' ');
        context.User = new ClaimsPrincipal(new ClaimsIdentity([new Claim("tenant", values[0]), new Claim("sub", values[1])], "test"));
        return next(context);
    }

    // AddMediatR scans this whole assembly, whose other requests need contexts that the wallet doesn't have.
    private static void RemoveHandlersOfOtherTests(IServiceCollection services)
    {
        Type[] walletTypes = [typeof(TransferHandler), typeof(TransactionBehavior<,>)];
        var otherHandlers = services
            .Where(service => service.ImplementationType is { } type && type.Assembly == typeof(Wallet).Assembly && !walletTypes.Contains(type))
            .Where(service => service.ServiceType.Assembly == typeof(ISender).Assembly)
            .ToList();
        foreach (var handler in otherHandlers)
            services.Remove(handler);
    }

    private static async Task CreateAccountsAsync(WebApplication app)
    {
        await using var scope = app.Services.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<WalletDb>();
        if (!await db.Database.EnsureCreatedAsync())
            return;

        foreach (var tenantId in new[] { North, South })
        {
            db.Add(new WalletAccount { TenantId = tenantId, Id = 1, OwnerId = Ada, Balance = 100 });
            db.Add(new WalletAccount { TenantId = tenantId, Id = 2, OwnerId = Ada + 1, Balance = 100 });
        }

        await db.SaveChangesAsync();
    }

    private async Task<WebApplication> StartAsync(TestDatabase database)
    {
        var builder = WebApplication.CreateEmptyBuilder(new());
        builder.WebHost.UseTestServer();
        builder.Configuration["ConnectionStrings:Wallet"] = database.ConnectionString;
        builder.Services.AddRouting().AddSingleton<ILoggerFactory>(_warnings);
        builder.Services.AddAuthorizationBuilder().AddPolicy("Owner", policy =>
            policy.RequireAssertion(context => context.Resource is WalletAccount account && account.OwnerId == context.User.GetUserId()));
        Wallet.AddServices(builder);
        RemoveHandlersOfOtherTests(builder.Services);
        builder.Services.ConfigureDbContext<WalletDb>(options => options.IgnoreManyProviders().AddInterceptors(_saves));
        builder.Services.AddTestLocking(_locks);

        var app = builder.Build();
        await CreateAccountsAsync(app);
        app.Use(AuthenticateAsync);
        app.UseAuthorization();
        Wallet.MapEndpoints(app);
        await app.StartAsync();
        return app;
    }

    // At startup, each instance reports the handlers that RemoveHandlersOfOtherTests has removed.
    private IEnumerable<string> GetWalletWarnings() => _warnings.Lines.Where(line =>
        !line.StartsWith("The handlers of the locked requests", StringComparison.Ordinal)
        || line.Contains(typeof(Transfer).FullName!, StringComparison.Ordinal));

    private async Task<List<decimal>> GetBalancesAsync(int tenantId)
    {
        await using var scope = _first.Services.CreateAsyncScope();
        var accounts = scope.ServiceProvider.GetRequiredService<WalletDb>().Accounts;
        return await accounts.Where(account => account.TenantId == tenantId).OrderBy(account => account.Id).Select(account => account.Balance).ToListAsync();
    }

    private sealed class SaveHook : SaveChangesInterceptor
    {
        private Func<Task>? _beforeNext;

        public void RunBeforeNext(Func<Task> action) => Volatile.Write(ref _beforeNext, action);

        public override async ValueTask<InterceptionResult<int>> SavingChangesAsync(
            DbContextEventData eventData, InterceptionResult<int> result, CancellationToken cancellationToken = default)
        {
            if (Interlocked.Exchange(ref _beforeNext, null) is { } action)
                await action();
            return result;
        }
    }
}
