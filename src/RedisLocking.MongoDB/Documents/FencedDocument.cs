using MongoDB.Bson;
using MongoDB.Driver;

namespace RedisLocking.Mongo;

/// <summary>One document under one lease. Each write checks and sets the marks of the lease in the same command.</summary>
internal sealed class FencedDocument<TDocument>
{
    private static readonly FindOneAndUpdateOptions<TDocument> ReturnMarked = new() { ReturnDocument = ReturnDocument.After };

    private readonly IMongoCollection<TDocument> _collection;
    private readonly ILockLease _lease;
    private readonly FenceMark[] _marks;
    private readonly RenderArgs<TDocument> _rendering;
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
        _marks = [.. lease.Singles().Select(static single => new FenceMark(single))];
        _rendering = new(collection.DocumentSerializer, collection.Settings.SerializerRegistry, translationOptions: collection.Database.Client.Settings.TranslationOptions);

        // With another filter, a refused write would go to the next document that matches, or insert a second one.
        var conditions = filter.Render(_rendering);
        _id = IdFilter.FindId(conditions) ?? throw new ArgumentException(
            $"The filter of a fenced write under lock '{lease.Name}' must compare _id with one value, as in: order => order.Id == id. It may have further conditions.", nameof(filter));
        _filter = new BsonDocument("$and", new BsonArray { conditions, new BsonDocument("$nor", new BsonArray(_marks.Select(static mark => mark.Refusing))) });
    }

    public async Task<TDocument?> FindAsync(CancellationToken cancellationToken)
    {
        _lease.ThrowIfLost();
        var found = await _collection.FindOneAndUpdateAsync(_filter, WithMarks(new BsonDocument()), ReturnMarked, cancellationToken).ConfigureAwait(false);
        if (found is null)
            await ThrowIfRefusedAsync(collation: null, cancellationToken).ConfigureAwait(false);
        return found;
    }

    public async Task<UpdateResult> UpdateAsync(UpdateDefinition<TDocument> update, UpdateOptions? options, CancellationToken cancellationToken)
    {
        _lease.ThrowIfLost();
        var marked = WithMarks(update.Render(_rendering));
        for (var isRepeated = false; ; isRepeated = true)
        {
            try
            {
                var result = await _collection.UpdateOneAsync(_filter, marked, options, cancellationToken).ConfigureAwait(false);
                if (result is { MatchedCount: 0, UpsertedId: null })
                    await ThrowIfRefusedAsync(options?.Collation, cancellationToken).ConfigureAwait(false);
                return result;
            }
            catch (MongoWriteException taken) when (options is { IsUpsert: true } && taken.WriteError?.Category == ServerErrorCategory.DuplicateKey)
            {
                // A refused upsert tries to insert the id again. So does one that another insert has overtaken, and its second attempt updates.
                await ThrowIfRefusedAsync(options.Collation, cancellationToken).ConfigureAwait(false);
                if (isRepeated)
                    throw;
            }
        }
    }

    // Marks only rise, so a mark that has refused the write is still there.
    private async Task ThrowIfRefusedAsync(Collation? collation, CancellationToken cancellationToken)
    {
        var newest = _collection.WithReadPreference(ReadPreference.Primary).WithReadConcern(ReadConcern.Local);
        foreach (var mark in _marks)
        {
            var refusing = mark.Refusing.Add("_id", new BsonDocument("$eq", _id));
            if (await newest.CountDocumentsAsync(refusing, new CountOptions { Collation = collation, Limit = 1 }, cancellationToken).ConfigureAwait(false) > 0)
                throw mark.Lease.Refusal($"the document in '{_collection.CollectionNamespace.CollectionName}'");
        }
    }

    private UpdateDefinition<TDocument> WithMarks(BsonValue update)
    {
        if (update is BsonArray stages)
        {
            var last = new BsonDocument("$set", new BsonDocument(_marks.Select(static mark => new BsonElement(mark.Path, new BsonDocument("$literal", mark.Value)))));
            return new PipelineUpdateDefinition<TDocument>(stages.Cast<BsonDocument>().Append(last).ToArray());
        }

        // Copied, because the driver renders a BsonDocument as itself, and the caller may use it again.
        var operators = update.DeepClone().AsBsonDocument;
        var marks = _marks.Select(static mark => new BsonElement(mark.Path, mark.Value));
        return operators.Set("$set", operators.GetValue("$set", new BsonDocument()).AsBsonDocument.Merge(new BsonDocument(marks), overwriteExistingElements: true));
    }
}
