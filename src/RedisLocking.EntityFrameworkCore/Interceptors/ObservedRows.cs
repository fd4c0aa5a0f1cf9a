using System.Collections;
using System.Data.Common;
using System.Diagnostics.CodeAnalysis;
using Microsoft.EntityFrameworkCore.Query.Internal;

namespace RedisLocking.EntityFrameworkCore.Interceptors;

/// <summary>Wraps the sequence that EF Core returns for a query, so that an <see cref="ObservedQuery"/> reads its rows.</summary>
[SuppressMessage("Usage", "EF1001", Justification = "ToQueryString and CreateDbCommand require the result of a query to implement the internal interface.")]
internal static class ObservedRows
{
    public static object Create(ObservedQuery query, IRelationalQueryingEnumerable rows)
    {
        var rowTypes = rows.GetType().GetInterface(typeof(IAsyncEnumerable<>).Name)!.GenericTypeArguments;
        return Activator.CreateInstance(typeof(Rows<>).MakeGenericType(rowTypes), query, rows)!;
    }

    private sealed class Rows<T>(ObservedQuery query, IRelationalQueryingEnumerable rows) : IEnumerable<T>, IAsyncEnumerable<T>, IRelationalQueryingEnumerable
    {
        public IAsyncEnumerator<T> GetAsyncEnumerator(CancellationToken cancellationToken = default) =>
            query.ReadAsync((IAsyncEnumerable<T>)rows, cancellationToken).GetAsyncEnumerator(cancellationToken);

        // The rows are still read synchronously. Only a reload is asynchronous, and blocks the thread.
        public IEnumerator<T> GetEnumerator()
        {
            // Without Select, ToAsyncEnumerable returns EF Core's object itself, whose asynchronous enumerator can't run a synchronous split query.
            var source = ((IEnumerable<T>)rows).Select(static row => row).ToAsyncEnumerable();
            return query.ReadAsync(source).ToBlockingEnumerable().GetEnumerator();
        }

        IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

        public DbCommand CreateDbCommand() => rows.CreateDbCommand();

        public string ToQueryString() => rows.ToQueryString();
    }
}
