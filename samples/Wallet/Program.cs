using Microsoft.EntityFrameworkCore;
using RedisLocking;
using Wallet;
using Wallet.Background;
using Wallet.Pipeline;
using Wallet.Transfers;

var builder = WebApplication.CreateBuilder(args);

#region wallet-services
builder.AddRedisLocks();
builder.AddFence<WalletDb>();
builder.Services.AddDbContext<WalletDb>(options =>
    options.UseNpgsql(builder.Configuration.GetConnectionString("Wallet"), npgsql => npgsql.EnableRetryOnFailure()));
builder.Services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<SendMoney>().AddOpenBehavior(typeof(TransactionBehavior<,>)));
builder.Services.AddSingleton(typeof(ILockConflictFactory<>), typeof(BusyResultFactory<>));
builder.Services.Configure<IdempotencyOptions>(options => options.Caller = http => $"{http.User.GetTenantId()}:{http.User.GetUserId()}");
builder.Services.AddCronJob<MonthlyFees>("monthly-fees", "0 2 1 * *");   // At 02:00 UTC on the first day of each month.
builder.Services.AddLeaderElectedService<OutboxSender>("outbox");
#endregion

// A real application replaces this scheme with its authentication.
builder.Services.AddAuthentication(options => options.AddScheme<SimulatedSignIn>(nameof(SimulatedSignIn), displayName: null));
builder.Services.AddAuthorization();

var app = builder.Build();
app.MapTransfers();

// A real application applies migrations instead.
await using (var scope = app.Services.CreateAsyncScope())
    await scope.ServiceProvider.GetRequiredService<WalletDb>().Database.EnsureCreatedAsync();

await app.RunAsync();
