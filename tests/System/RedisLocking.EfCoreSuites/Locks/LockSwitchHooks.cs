using System.Data.Common;
using Microsoft.EntityFrameworkCore.Diagnostics;
using Microsoft.EntityFrameworkCore.Infrastructure;
using Microsoft.EntityFrameworkCore.Query;
using Microsoft.EntityFrameworkCore.Storage;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.EfCoreSuites.Locks;

/// <summary>Reports the queries and saves of a context to the current <see cref="LockSwitch"/>.</summary>
/// <remarks>
/// A switch lasts only until the <c>async</c> method that makes it returns. EF Core calls interceptors from such methods, so the start of a query is reported
/// by the factory of its query context, and the start of a save by the context's event.
/// </remarks>
internal static class LockSwitchHooks
{
    /// <summary>Adds the hooks. Call this after the fence has added its services.</summary>
    public static void AddTo(IServiceCollection services)
    {
        var factoryType = services.Last(service => service.ServiceType == typeof(IQueryContextFactory)).ImplementationType!;
        services.AddScoped(factoryType);
        services.AddScoped<IQueryContextFactory>(scope => new QueryStartHook(
            (IQueryContextFactory)scope.GetRequiredService(factoryType),
            scope.GetRequiredService<ICurrentDbContext>().Context));
        services.AddSingleton<IInterceptor, ReaderHook>();
    }

    private sealed class QueryStartHook : IQueryContextFactory
    {
        private readonly IQueryContextFactory _inner;
        private readonly DbContext _context;

        public QueryStartHook(IQueryContextFactory inner, DbContext context)
        {
            _inner = inner;
            _context = context;
            SubscribeToSaves();
        }

        public QueryContext Create()
        {
            // A pooled context loses its event handlers after each use, but keeps its services.
            SubscribeToSaves();
            LockSwitch.Current?.OnQueryStarting(_context);
            return _inner.Create();
        }

        private void SubscribeToSaves()
        {
            _context.SavingChanges -= OnSaving;
            _context.SavingChanges += OnSaving;
            _context.SavedChanges -= OnSaved;
            _context.SavedChanges += OnSaved;
        }

        private void OnSaving(object? sender, SavingChangesEventArgs args) => LockSwitch.Current?.OnSaving(_context);

        private void OnSaved(object? sender, SavedChangesEventArgs args) => LockSwitch.Current?.OnSaved(_context);
    }

    private sealed class ReaderHook : DbCommandInterceptor
    {
        public override DbDataReader ReaderExecuted(DbCommand command, CommandExecutedEventData eventData, DbDataReader result)
        {
            if (eventData.CommandSource is CommandSource.LinqQuery or CommandSource.FromSqlQuery)
                LockSwitch.Current?.OnReaderOpened(eventData.CommandId);
            return result;
        }

        public override ValueTask<DbDataReader> ReaderExecutedAsync(
            DbCommand command, CommandExecutedEventData eventData, DbDataReader result, CancellationToken cancellationToken = default) =>
            ValueTask.FromResult(ReaderExecuted(command, eventData, result));

        public override InterceptionResult DataReaderDisposing(DbCommand command, DataReaderDisposingEventData eventData, InterceptionResult result)
        {
            if (LockSwitch.Current is not { } lockSwitch || eventData.Context is not { } context)
                return result;

            // The query has already returned its command to the connection, but still uses it. Prevent a reload from getting the same one.
            var connection = context.GetService<IRelationalConnection>();
            var usedCommand = connection.RentCommand();
            lockSwitch.OnReaderDisposing(context, eventData.CommandId);
            connection.ReturnCommand(usedCommand);
            return result;
        }
    }
}
