using MediatR;
using Microsoft.Extensions.Logging;
using RedisLocking.Testing;
using RedisLocking.TestSupport;

namespace RedisLocking.EntityFrameworkCore.Tests.Snippets;

/// <summary>Runs the <c>RunLockedAsync</c> example of docs/web/mediatr.md. A second command starts just before the first one is committed.</summary>
public abstract class LoadedNameTests(Databases databases, Provider provider)
{
    private const string InvoiceLock = "invoices:7";

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Second_command_waits_for_the_commit_of_the_first_and_gets_the_next_number(bool hasTransaction)
    {
        // SQLite has one writer, so the second transaction would wait for the first one instead of the lock.
        var commit = new PausedCommit(hasTransaction && provider != Provider.Sqlite);
        using var log = new RecordedLog(LogLevel.Warning);
        await using var application = await StartAsync(commit, log);
        var administration = application.GetRequiredService<TestLocks>().Administration;
        var first = SendAsync(application, new CompleteAppointment(1));
        await commit.Reached.Task.WithTestTimeout();

        var second = SendAsync(application, new CompleteAppointment(2));
        await Eventually.BecomesTrueAsync(
            async () => second.IsCompleted || await administration.FindAsync(InvoiceLock) is { Waiters: > 0 }, "the second command waits or completes");
        second.IsCompleted.ShouldBe(!commit.HasTransaction);
        commit.Resume.SetResult();
        await Task.WhenAll(first, second);

        (await GetNumbersAsync(application)).ShouldBe([1, 2]);
        log.Lines.Where(line => line.Contains("Locked")).ShouldBeEmpty();
    }

    [Fact]
    public async Task Row_that_is_added_after_the_callback_can_repeat_a_number_which_the_unique_index_rejects()
    {
        var commit = new PausedCommit(HasTransaction: false);
        using var log = new RecordedLog(LogLevel.Warning);
        await using var application = await StartAsync(commit, log);
        var first = SendAsync(application, new AddInvoiceAfterCallback());
        await commit.Reached.Task.WithTestTimeout();

        await SendAsync(application, new AddInvoiceAfterCallback());
        commit.Resume.SetResult();

        await Should.ThrowAsync<DbUpdateException>(first);
        (await GetNumbersAsync(application)).ShouldBe([1]);
    }

    private static async Task SendAsync(IServiceProvider application, IRequest command)
    {
        await using var scope = application.CreateAsyncScope();
        await scope.ServiceProvider.GetRequiredService<ISender>().Send((object)command);
    }

    private static async Task<List<int>> GetNumbersAsync(IServiceProvider application)
    {
        await using var scope = application.CreateAsyncScope();
        return await scope.ServiceProvider.GetRequiredService<ClinicDb>().Invoices.Select(invoice => invoice.Number).OrderBy(number => number).ToListAsync();
    }

    private async Task<ServiceProvider> StartAsync(PausedCommit commit, RecordedLog log)
    {
        var database = await databases.NewAsync(provider);
        var application = new ServiceCollection()
            .AddSingleton<ILoggerFactory>(log)
            .AddSingleton<TimeProvider>(new ManualTime(DateTimeOffset.UtcNow))
            .AddSingleton(commit)
            .AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<Mediator>().AddLocking().AddOpenBehavior(typeof(UnitOfWork<,>)))
            .AddTransient<IRequestHandler<CompleteAppointment>, Handler>()
            .AddTransient<IRequestHandler<AddInvoiceAfterCallback>, Handler>()
            .AddDbContext<ClinicDb>(database.Configure)
            .AddFence<ClinicDb>()
            .AddTestLocking()
            .BuildServiceProvider(validateScopes: true);

        await using var scope = application.CreateAsyncScope();
        var db = scope.ServiceProvider.GetRequiredService<ClinicDb>();
        await db.Database.EnsureCreatedAsync();
        db.AddRange(new Appointment { Id = 1, ClinicId = 7 }, new Appointment { Id = 2, ClinicId = 7 });
        await db.SaveChangesAsync();
        return application;
    }

    [Locked("appointment:{Id}")]
    private sealed record CompleteAppointment(int Id) : IRequest;

    private sealed record AddInvoiceAfterCallback : IRequest;

    private sealed class Handler(ClinicDb db) : IRequestHandler<CompleteAppointment>, IRequestHandler<AddInvoiceAfterCallback>
    {
        Task IRequestHandler<CompleteAppointment>.Handle(CompleteAppointment request, CancellationToken cancellationToken) =>
            CompleteAsync(request, cancellationToken);

        public async Task Handle(AddInvoiceAfterCallback request, CancellationToken cancellationToken)
        {
            var last = await db.RunLockedAsync(InvoiceLock, TimeSpan.Zero, stop => db.Invoices.MaxAsync(i => (int?)i.Number, stop), cancellationToken);
            db.Add(new Invoice { ClinicId = 7, Number = (last ?? 0) + 1 });
        }

        private async Task CompleteAsync(CompleteAppointment command, CancellationToken ct)
        {
            #region run-locked
            var appointment = await db.Appointments.SingleAsync(a => a.Id == command.Id, ct);
            var clinicId = appointment.ClinicId;
            await db.RunLockedAsync(LockName.Format($"invoices:{clinicId}"), TimeSpan.FromSeconds(5), async stop =>
            {
                var last = await db.Invoices.Where(i => i.ClinicId == clinicId).MaxAsync(i => (int?)i.Number, stop);
                db.Add(new Invoice { ClinicId = clinicId, Number = (last ?? 0) + 1 });   // Inside the callback.
                await db.SaveChangesAsync(stop);
            }, ct);
            #endregion
        }
    }

    /// <summary>Pauses the first command between its handler and the save or commit of its behavior.</summary>
    private sealed record PausedCommit(bool HasTransaction)
    {
        public TaskCompletionSource Reached { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public TaskCompletionSource Resume { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }

    private sealed class UnitOfWork<TRequest, TResponse>(ClinicDb db, PausedCommit commit) : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            await using var transaction = commit.HasTransaction ? await db.Database.BeginTransactionAsync(cancellationToken) : null;
            var response = await next(cancellationToken);
            if (commit.Reached.TrySetResult())
                await commit.Resume.Task;

            await db.SaveChangesAsync(cancellationToken);
            if (transaction is not null)
                await transaction.CommitAsync(cancellationToken);
            return response;
        }
    }

    private sealed class Appointment
    {
        public int Id { get; set; }

        public int ClinicId { get; set; }
    }

    private sealed class Invoice
    {
        public int Id { get; set; }

        public int ClinicId { get; set; }

        public int Number { get; set; }
    }

    private sealed class ClinicDb(DbContextOptions<ClinicDb> options) : DbContext(options)
    {
        public DbSet<Appointment> Appointments => Set<Appointment>();

        public DbSet<Invoice> Invoices => Set<Invoice>();

        protected override void OnModelCreating(ModelBuilder modelBuilder)
        {
            #region run-locked-index
            modelBuilder.Entity<Invoice>().HasIndex(i => new { i.ClinicId, i.Number }).IsUnique();
            #endregion
        }
    }
}

[Tier.Unit]
public sealed class SqliteLoadedNameTests(Databases databases) : LoadedNameTests(databases, Provider.Sqlite);

[Tier.System]
public sealed class PostgreSqlLoadedNameTests(Databases databases) : LoadedNameTests(databases, Provider.PostgreSql);
