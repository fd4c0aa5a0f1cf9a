using System.Text.Json.Serialization;

namespace RedisLocking.Optimistic.Tests.Values;

/// <summary>Types that declare a version property in different ways.</summary>
internal static class VersionedEntities
{
    internal interface IEntity
    {
        int Salary { get; set; }

        long GetVersion();
    }

    internal interface IHasVersion
    {
        [Version]
        long Version { get; }
    }

    internal abstract class Entity : IEntity
    {
        public int Salary { get; set; }

        public abstract long GetVersion();
    }

    internal class PublicVersion : Entity
    {
        [Version]
        public virtual long Version { get; set; }

        public override long GetVersion() => Version;
    }

    internal sealed class OverriddenVersion : PublicVersion
    {
        [Version]
        public override long Version { get; set; }
    }

    internal sealed class InternalVersion : Entity
    {
        [Version]
        internal long Version { get; set; }

        public override long GetVersion() => Version;
    }

    internal class PrivateVersion : Entity
    {
        [Version]
        private long Version { get; set; }

        public override long GetVersion() => Version;
    }

    internal sealed class InheritedPrivateVersion : PrivateVersion;

    internal sealed class PrivateSetter : Entity
    {
        [Version]
        public long Version { get; private set; }

        public override long GetVersion() => Version;
    }

    internal sealed class IgnoredVersion : Entity
    {
        [Version]
        [JsonIgnore]
        public long Version { get; set; }

        public override long GetVersion() => Version;
    }

    internal sealed class InitOnlyVersion : Entity
    {
        [Version]
        public long Version { get; init; }

        public override long GetVersion() => Version;
    }

    internal sealed class InterfaceVersion : Entity, IHasVersion
    {
        public long Version { get; private set; }

        public override long GetVersion() => Version;
    }

    internal struct StructVersion : IEntity
    {
        public int Salary { get; set; }

        [Version]
        public long Version { get; set; }

        public readonly long GetVersion() => Version;
    }

    [JsonDerivedType(typeof(Circle), "circle")]
    internal abstract class Shape : Entity;

    internal sealed class Circle : Shape
    {
        [Version]
        public required long Version { get; set; }

        public override long GetVersion() => Version;
    }

    internal sealed class ConstructorVersion(long version) : Entity
    {
        [Version]
        public long Version { get; } = version;

        public override long GetVersion() => Version;
    }

    internal sealed class GetterOnlyVersion : Entity
    {
        [Version]
        public long Version { get; }

        public override long GetVersion() => Version;
    }

    internal sealed class StaticVersion
    {
        [Version]
        public static long Version { get; set; }
    }

    internal sealed class InternalInt32Version : Entity
    {
        [Version]
        internal int Version { get; set; }

        public override long GetVersion() => Version;
    }
}
