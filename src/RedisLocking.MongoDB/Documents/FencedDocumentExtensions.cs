using System.Linq.Expressions;
using MongoDB.Driver;
using RedisLocking.Mongo;

namespace RedisLocking;

/// <summary>
/// Provides extension methods that make a single document reject a holder that has lost its lock without detecting it. The document stores the most recent
/// lease of each lock in its <c>_fence</c> field. No transaction is needed, so these methods also work on a standalone server.
/// </summary>
/// <remarks>
/// Writes wait for a majority of the replica set. Replacing or deleting the document removes its fence. A <see cref="MongoFence"/> doesn't see these tokens,
/// so all writers of a document must use the same kind of fence.
/// </remarks>
public static class FencedDocumentExtensions
{
    /// <summary>Updates the document, unless a newer lock holder has read or updated it through these methods.</summary>
    /// <typeparam name="TDocument">The type of the documents. A class needs <c>[BsonIgnoreExtraElements]</c>, or a member for <c>_fence</c>.</typeparam>
    /// <param name="collection">The collection.</param>
    /// <param name="lease">The lease. If it covers multiple locks, all of them must pass the check.</param>
    /// <param name="filter">A filter that compares <c>_id</c> with a single value. It can have additional conditions.</param>
    /// <param name="update">The update.</param>
    /// <param name="options">The driver's options, such as <see cref="UpdateOptions.IsUpsert"/>.</param>
    /// <param name="cancellationToken">Cancels the call. The document might still be updated.</param>
    /// <returns>
    /// The driver's result. <see cref="UpdateResult.MatchedCount"/> is 0 if no document matches the filter. <see cref="UpdateResult.ModifiedCount"/>
    /// also counts the write of the fence, so it is 1 for the first write of a lease even if the update changes nothing.
    /// </returns>
    /// <exception cref="LockLostException">
    /// The lease is lost, or the document has a newer token or the same token from another lease. Nothing was written.
    /// </exception>
    /// <exception cref="ArgumentException">The filter doesn't specify a single <c>_id</c>.</exception>
    /// <exception cref="InvalidOperationException">The document class can't be deserialized with the <c>_fence</c> field.</exception>
    /// <exception cref="MongoException">The database reported an error.</exception>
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
    /// Reads the document and records the lease in it, so that no previous holder can update it afterward. Use this method for a read that determines an
    /// update. After an ordinary read, a previous holder could still write before that update.
    /// </summary>
    /// <typeparam name="TDocument">The type of the documents. A class needs <c>[BsonIgnoreExtraElements]</c>, or a member for <c>_fence</c>.</typeparam>
    /// <param name="collection">The collection.</param>
    /// <param name="lease">The lease. If it covers multiple locks, all of them must pass the check.</param>
    /// <param name="filter">A filter that compares <c>_id</c> with a single value. It can have additional conditions.</param>
    /// <param name="cancellationToken">Cancels the call.</param>
    /// <returns>The document, or null if none matches the filter. In that case nothing is fenced, so a previous holder can still insert or change it.</returns>
    /// <exception cref="LockLostException">The lease is lost, or the document has a newer token or the same token from another lease.</exception>
    /// <exception cref="ArgumentException">The filter doesn't specify a single <c>_id</c>.</exception>
    /// <exception cref="InvalidOperationException">The document class can't be deserialized with the <c>_fence</c> field.</exception>
    /// <exception cref="MongoException">The database reported an error.</exception>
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
