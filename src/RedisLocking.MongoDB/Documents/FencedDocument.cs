using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>
/// Accesses one document under one lease. Each write checks and sets a <see cref="FenceMark"/> for each lock in the same command. A mark is the fencing token
/// and lease ID that the document stores for a lock. It rejects the writes of previous holders.
/// </summary>
internal sealed class FencedDocument<TDocument>
{
    private static readonly FindOneAndUpdateOptions<TDocument> ReturnUpdatedDocument = new() { ReturnDocument = ReturnDocument.After };

    private readonly IMongoCollection<TDocument> _collection;
    private readonly ILockLease _lease;
    private readonly FenceMark[] _marks;
    private readonly RenderArgs<TDocument> _renderArgs;
    private readonly BsonValue _id;
    private readonly BsonDocument _filter;

    public FencedDocument(IMongoCollection<TDocument> collection, ILockLease lease, FilterDefinition<TDocument> filter)
    {
        ArgumentNullException.ThrowIfNull(collection);
        ArgumentNullException.ThrowIfNull(lease);
        ArgumentNullException.ThrowIfNull(filter);
        DocumentClasses.ThrowIfUnreadable(collection.DocumentSerializer);
        _collection = collection.WithWriteConcern(collection.Settings.WriteConcern.WithMajority());
        _lease = lease;
        _marks = [.. lease.GetSingleLeases().Select(static single => new FenceMark(single))];
        _renderArgs = new(
            collection.DocumentSerializer, collection.Settings.SerializerRegistry, translationOptions: collection.Database.Client.Settings.TranslationOptions);

        // The filter must identify one document. Otherwise, a rejected write would apply to the next matching document, or insert a second one.
        var conditions = filter.Render(_renderArgs);
        _id = IdFilter.FindId(conditions) ?? throw new ArgumentException(
            $"The filter of a fenced write under lock '{lease.Name}' must compare _id with one value, as in: order => order.Id == id. "
            + "It can have additional conditions.",
            nameof(filter));
        var isNotRejected = new BsonDocument("$nor", new BsonArray(_marks.Select(static mark => mark.RejectionFilter)));
        _filter = new BsonDocument("$and", new BsonArray { conditions, isNotRejected });
    }

    public async Task<TDocument?> FindAsync(CancellationToken cancellationToken)
    {
        _lease.ThrowIfLost();
        var marks = WithMarks(new BsonDocument());
        var found = await _collection.FindOneAndUpdateAsync(_filter, marks, ReturnUpdatedDocument, cancellationToken).ConfigureAwait(false);
        if (found is null)
            await ThrowIfRejectedAsync(collation: null, cancellationToken).ConfigureAwait(false);
        return found;
    }

    public async Task<UpdateResult> UpdateAsync(UpdateDefinition<TDocument> update, UpdateOptions? options, CancellationToken cancellationToken)
    {
        _lease.ThrowIfLost();
        var marked = WithMarks(update.Render(_renderArgs));
        for (var isRetry = false; ; isRetry = true)
        {
            try
            {
                var result = await _collection.UpdateOneAsync(_filter, marked, options, cancellationToken).ConfigureAwait(false);
                if (result is { MatchedCount: 0, UpsertedId: null })
                    await ThrowIfRejectedAsync(options?.Collation, cancellationToken).ConfigureAwait(false);
                return result;
            }
            catch (MongoWriteException duplicate) when (options is { IsUpsert: true } && duplicate.WriteError?.Category == ServerErrorCategory.DuplicateKey)
            {
                // If a mark rejected the upsert, MongoDB tried to insert the existing ID again. Otherwise, the upsert might have lost a race with another
                // insert, in which case a single retry performs the update. A duplicate key with any other cause is rethrown after that retry.
                await ThrowIfRejectedAsync(options.Collation, cancellationToken).ConfigureAwait(false);
                if (isRetry)
                    throw;
            }
        }
    }

    // Throws if a mark is the reason why the write matched no document. A separate query is reliable because the token of a mark only increases:
    // a mark that rejected the write still rejects the lease when this query runs.
    private async Task ThrowIfRejectedAsync(Collation? collation, CancellationToken cancellationToken)
    {
        var primary = _collection.WithReadPreference(ReadPreference.Primary).WithReadConcern(ReadConcern.Local);
        foreach (var mark in _marks)
        {
            var rejectionFilter = mark.RejectionFilter.Add("_id", new BsonDocument("$eq", _id));
            var options = new CountOptions { Collation = collation, Limit = 1 };
            var rejectingCount = await primary.CountDocumentsAsync(rejectionFilter, options, cancellationToken).ConfigureAwait(false);
            if (rejectingCount > 0)
                throw mark.Lease.CreateRejection($"the document in '{_collection.CollectionNamespace.CollectionName}'");
        }
    }

    /// <summary>Returns an update that also sets the marks.</summary>
    /// <param name="update">A rendered update: an array of pipeline stages, or a document of operators such as <c>$set</c>.</param>
    private UpdateDefinition<TDocument> WithMarks(BsonValue update)
    {
        if (update is BsonArray stages)
        {
            var literals = _marks.Select(static mark => new BsonElement(mark.Path, new BsonDocument("$literal", mark.Value)));
            var setMarksStage = new BsonDocument("$set", new BsonDocument(literals));
            return new PipelineUpdateDefinition<TDocument>(stages.Cast<BsonDocument>().Append(setMarksStage).ToArray());
        }

        // Copy the update, because the driver renders a BsonDocument as the same instance, which the caller might use again.
        var operators = update.DeepClone().AsBsonDocument;
        var marks = _marks.Select(static mark => new BsonElement(mark.Path, mark.Value));
        var fields = operators.GetValue("$set", new BsonDocument()).AsBsonDocument;
        fields.Merge(new BsonDocument(marks), overwriteExistingElements: true);
        operators.Set("$set", fields);
        return operators;
    }
}
