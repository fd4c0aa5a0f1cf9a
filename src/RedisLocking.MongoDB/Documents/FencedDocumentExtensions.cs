using System.Linq.Expressions;
using MongoDB.Driver;
using RedisLocking.Mongo;

namespace RedisLocking;

/// <summary>
/// Lets one document refuse a holder that has lost its lock without noticing it. The document has the latest lease of each lock in its field
/// <c>_fence</c>. This needs no transaction, so it also works on a standalone server.
/// </summary>
/// <remarks>
/// The writes wait for a majority of a replica set. Replacing or deleting the document removes its fence. A <see cref="MongoFence"/> does not
/// know these tokens, so all writers of a document must use the same kind of fence.
/// </remarks>
public static class FencedDocumentExtensions
{
    /// <summary>Updates the document, unless a later holder of the lock has read or updated it through these methods.</summary>
    /// <typeparam name="TDocument">The type of the documents. A class needs <c>[BsonIgnoreExtraElements]</c>, or a member for <c>_fence</c>.</typeparam>
    /// <param name="collection">The collection.</param>
    /// <param name="lease">The lease. If it is for several locks, all must pass.</param>
    /// <param name="filter">Compares <c>_id</c> with one value. It may have further conditions.</param>
    /// <param name="update">The update.</param>
    /// <param name="options">The driver's options, such as <see cref="UpdateOptions.IsUpsert"/>.</param>
    /// <param name="cancellationToken">Cancels the call. The document may be updated afterwards.</param>
    /// <returns>
    /// The driver's result. <see cref="UpdateResult.MatchedCount"/> is 0 if no document matches the filter. <see cref="UpdateResult.ModifiedCount"/>
    /// also counts the write of the fence, so it is 1 for the first write of a lease even if the update changes nothing.
    /// </returns>
    /// <exception cref="LockLostException">The lease is lost, or the document has a later lease (or another one with the same token). Nothing was written.</exception>
    /// <exception cref="ArgumentException">The filter does not name one <c>_id</c>.</exception>
    /// <exception cref="InvalidOperationException">The class of the documents could not be read with the field <c>_fence</c>.</exception>
    /// <exception cref="MongoException">The database's own error.</exception>
    public static Task<UpdateResult> UpdateFencedAsync<TDocument>(
        this IMongoCollection<TDocument> collection, ILockLease lease, FilterDefinition<TDocument> filter, UpdateDefinition<TDocument> update,
        UpdateOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(update);
        return new FencedDocument<TDocument>(collection, lease, filter).UpdateAsync(update, options, cancellationToken);
    }

    /// <inheritdoc cref="UpdateFencedAsync{TDocument}(IMongoCollection{TDocument}, ILockLease, FilterDefinition{TDocument}, UpdateDefinition{TDocument}, UpdateOptions?, CancellationToken)"/>
    public static Task<UpdateResult> UpdateFencedAsync<TDocument>(
        this IMongoCollection<TDocument> collection, ILockLease lease, Expression<Func<TDocument, bool>> filter, UpdateDefinition<TDocument> update,
        UpdateOptions? options = null, CancellationToken cancellationToken = default)
    {
        ArgumentNullException.ThrowIfNull(filter);
        return collection.UpdateFencedAsync(lease, new ExpressionFilterDefinition<TDocument>(filter), update, options, cancellationToken);
    }

    /// <summary>
    /// Reads the document and writes the lease into it, so that no earlier holder can update it afterwards. Use it for a read that decides about
    /// an update. After a plain read, an earlier holder could still write before that update.
    /// </summary>
    /// <typeparam name="TDocument">The type of the documents. A class needs <c>[BsonIgnoreExtraElements]</c>, or a member for <c>_fence</c>.</typeparam>
    /// <param name="collection">The collection.</param>
    /// <param name="lease">The lease. If it is for several locks, all must pass.</param>
    /// <param name="filter">Compares <c>_id</c> with one value. It may have further conditions.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The document, or null if none matches the filter. Nothing is fenced then, so an earlier holder may still insert or change it.</returns>
    /// <exception cref="LockLostException">The lease is lost, or the document has a later lease (or another one with the same token).</exception>
    /// <exception cref="ArgumentException">The filter does not name one <c>_id</c>.</exception>
    /// <exception cref="InvalidOperationException">The class of the documents could not be read with the field <c>_fence</c>.</exception>
    /// <exception cref="MongoException">The database's own error.</exception>
    public static Task<TDocument?> FindFencedAsync<TDocument>(
        this IMongoCollection<TDocument> collection, ILockLease lease, FilterDefinition<TDocument> filter, CancellationToken cancellationToken = default)
        where TDocument : class =>
        new FencedDocument<TDocument>(collection, lease, filter).FindAsync(cancellationToken);

    /// <inheritdoc cref="FindFencedAsync{TDocument}(IMongoCollection{TDocument}, ILockLease, FilterDefinition{TDocument}, CancellationToken)"/>
    public static Task<TDocument?> FindFencedAsync<TDocument>(
        this IMongoCollection<TDocument> collection, ILockLease lease, Expression<Func<TDocument, bool>> filter, CancellationToken cancellationToken = default)
        where TDocument : class
    {
        ArgumentNullException.ThrowIfNull(filter);
        return collection.FindFencedAsync(lease, new ExpressionFilterDefinition<TDocument>(filter), cancellationToken);
    }
}
