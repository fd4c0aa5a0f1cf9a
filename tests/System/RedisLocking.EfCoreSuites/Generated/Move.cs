using Microsoft.EntityFrameworkCore.Metadata;

namespace RedisLocking.EfCoreSuites.Generated;

/// <summary>Moves an entity from one collection to another in two steps, between which it's an orphan.</summary>
internal sealed class Move(INavigationBase navigation, GraphNode source, GraphNode target, object entity)
{
    public void Start() => navigation.GetCollectionAccessor()!.Remove(source.Entity, entity);

    public void Finish() => navigation.GetCollectionAccessor()!.Add(target.Entity, entity, forMaterialization: false);

    public override string ToString() => $"move an entity in {navigation.Name} from {source.Path} to {target.Path}";
}
