using System.Text.Json;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Options of an <see cref="InMemoryVersionedStore"/>.</summary>
public sealed class InMemoryStoreOptions
{
    /// <summary>
    /// How values are converted to JSON and back. To add a source-generated context:
    /// <c>SerializerOptions.TypeInfoResolverChain.Insert(0, MyContext.Default)</c>.
    /// </summary>
    /// <value>Default: the web defaults of ASP.NET Core, with camel case.</value>
    public JsonSerializerOptions SerializerOptions { get; } = JsonSettings.Usual();
}
