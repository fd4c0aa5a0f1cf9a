using System.Text.Json;
using RedisLocking.Core.Optimistic;

namespace RedisLocking.Optimistic;

/// <summary>Provides options for an <see cref="InMemoryVersionedStore"/>.</summary>
public sealed class InMemoryStoreOptions
{
    /// <summary>
    /// Gets the options for serializing values as JSON. To add a source-generated context, call
    /// <c>SerializerOptions.TypeInfoResolverChain.Insert(0, MyContext.Default)</c>.
    /// </summary>
    /// <value>Default: the web defaults of ASP.NET Core, with camel case.</value>
    public JsonSerializerOptions SerializerOptions { get; } = JsonSettings.CreateDefault();
}
